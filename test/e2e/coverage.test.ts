import { readFileSync } from 'node:fs';
import type { Command } from 'commander';
import { describe, expect, test } from 'vitest';
import { wholeProgram } from '../../src/cli/program.js';
import { SUCCEEDED } from '../runner/commands.js';

/** Only a virtual machine can show that its result works: `long/qemu/disk`. */
const NEEDS_A_VIRTUAL_MACHINE = ['image disk'];

/** Options that make a command another operation. */
const VARIANTS = [
  'adopt --in-place',
  'adopt --join',
  'adopt --snapshot',
  'adopt --take-over',
  'deploy --approved',
  'failover --to',
  'rollback --restore',
];

/** The names of all commands that do something. */
function namesOf({ commands }: Command, parent = ''): string[] {
  return commands.flatMap((command) => {
    const name = `${parent}${command.name()}`;
    const isGroup = command.commands.length > 0 && command.registeredArguments.length === 0;
    return [...(isGroup ? [] : [name]), ...namesOf(command, `${name} `)];
  });
}

// This file runs last, and only when no file or test was chosen.
describe.runIf(SUCCEEDED)('the end-to-end tier', () => {
  test('runs every command to success', async () => {
    const names = namesOf(await wholeProgram());
    const lines = readFileSync(SUCCEEDED ?? '', 'utf8').trim();
    const ran = lines.split('\n').flatMap((line) => {
      const [first, second, ...rest] = JSON.parse(line) as string[];
      const name = names.includes(`${first} ${second}`) ? `${first} ${second}` : first;
      return [name, ...[second, ...rest].map((option) => `${name} ${option}`)];
    });
    expect([...names, ...VARIANTS].filter((name) => !ran.includes(name))).toEqual(NEEDS_A_VIRTUAL_MACHINE);
  });
});
