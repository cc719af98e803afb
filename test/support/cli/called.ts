import type { Command } from 'commander';
import { onTestFinished } from 'vitest';
import type { CommandIO } from '../../../src/lib/terminal.js';

/** Output and exit code of a command. */
export interface Called {
  readonly exitCode: number | string | undefined;
  readonly stdout: string;
  readonly stderr: string;
}

/** Calls a command in this directory, without a terminal. By default it asks no vendor for its releases. */
export async function call(
  make: (io: CommandIO) => Command | Promise<Command>,
  cwd: string,
  args: readonly string[],
  env: CommandIO['env'] = { QUORATE_ENGINE_NEWS: 'off' },
): Promise<Called> {
  const printed: string[] = [];
  const noted: string[] = [];
  const io: CommandIO = {
    cwd,
    env,
    interactive: false,
    print: (text) => void printed.push(`${text}\n`),
    note: (text) => void noted.push(`${text}\n`),
  };
  const before = process.exitCode;
  onTestFinished(() => {
    process.exitCode = before;
  });
  process.exitCode = undefined;
  const command = await make(io);
  await command.exitOverride().parseAsync([...args], { from: 'user' });
  return { exitCode: process.exitCode, stdout: printed.join(''), stderr: noted.join('') };
}
