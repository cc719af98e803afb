import { existsSync } from 'node:fs';
import { readFile, rename, writeFile } from 'node:fs/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { engineCommand } from '../../../src/cli/engine.js';
import { exitCodeOf } from '../../support/cli/called.js';
import { ReleaseSite, sha256 } from '../../support/engine/acquire/release-site.js';
import { Workspace } from '../../support/engine/acquire/workspace.js';

const PROGRAM = Buffer.from('#!/bin/sh\necho engine\n');
let workspace: Workspace;
let site: ReleaseSite;
let printed: string[];
let noted: string[];

beforeEach(async () => {
  workspace = await Workspace.create();
  site = await ReleaseSite.start('127.64.203.3');
  await site.publish(PROGRAM);
  await workspace.lock([], { vault: await site.vendor(workspace) });
  printed = [];
  noted = [];
});

afterEach(async () => {
  process.exitCode = undefined;
  await site.stop();
  await workspace.remove();
});

/** Runs `quorate engine …` and returns its exit code. */
async function quorateEngine(...args: string[]): Promise<unknown> {
  const { enginesDir, cacheDir } = workspace;
  const context = {
    enginesDir,
    cacheDir,
    env: { XDG_CACHE_HOME: `${workspace.root}/xdg` },
    print: (l: string) => printed.push(l),
    note: (l: string) => noted.push(l),
  };
  return await exitCodeOf(engineCommand(context), args, context.note);
}

test('add records a signed release, with progress on standard error and the result on standard output', async () => {
  expect(await quorateEngine('add', 'vault@1.2.3')).toBe(0);
  expect(printed.join('\n')).toContain('is now in engines/lock.json');
  expect(noted).toContain("vault@1.2.3: trying the vendor's release");
  expect(await quorateEngine('add', 'vault@1.2.3')).toBe(0);
  expect(printed.join('\n')).toContain('is already locked');
});

test('--json prints one document and no progress', async () => {
  expect(await quorateEngine('add', 'vault@1.2.3', '--json')).toBe(0);
  expect(noted).toEqual([]);
  expect(JSON.parse(printed.join('\n'))).toMatchObject({ changed: true, entry: { name: 'vault', version: '1.2.3' } });
});

test('list shows the accepted releases and where they are', async () => {
  await quorateEngine('add', 'vault@1.2.3');
  printed.length = 0;
  expect(await quorateEngine('list', '--json')).toBe(0);
  expect(JSON.parse(printed.join('\n'))).toMatchObject([{ name: 'vault', cached: { sha256: sha256(PROGRAM) } }]);
  expect(await quorateEngine('list')).toBe(0);
  expect(printed.at(-1)).toMatch(/^vault@1\.2\.3 .*\(vendor\)$/);
});

test('verify exits 0 when all is intact and 1 when an engine was damaged', async () => {
  await quorateEngine('add', 'vault@1.2.3', '--json');
  const { path } = JSON.parse(printed.join('\n'));
  expect(await quorateEngine('verify')).toBe(0);
  await writeFile(path, Buffer.alloc((await readFile(path)).length));
  expect(await quorateEngine('verify')).toBe(1);
  expect(printed.at(-1)).toContain('DAMAGED, removed');
  expect(await quorateEngine('verify')).toBe(0);
  expect(printed.at(-1)).toBe('no engine is in the cache');
});

test('prints an error with its code and fix to standard error, and exits 1, or 2 if verify cannot tell', async () => {
  expect(await quorateEngine('add', 'vault')).toBe(1);
  expect(noted.at(-1)).toMatch(/^QRT-ENGINE-UNKNOWN: .*\n.*quorate engine list/);
  await writeFile(`${workspace.enginesDir}/lock.json`, '{');
  expect(await quorateEngine('list')).toBe(1);
  expect(await quorateEngine('verify')).toBe(2);
});

test('export writes a file and prints the command that takes it in elsewhere, where the engine is then in the cache', async () => {
  await quorateEngine('add', 'vault@1.2.3', '--json');
  const file = `${workspace.root}/offline.tar`;
  expect(await quorateEngine('export', '--out', file, '--no-machines')).toBe(0);
  const [, command = ''] = /^quorate engine (import .+)$/.exec(printed.at(-1) ?? '') ?? [];
  await rename(workspace.cacheDir, `${workspace.root}/of-the-other-computer`);
  await site.stop();
  expect(await quorateEngine(...command.split(' '))).toBe(0);
  expect(noted.at(-1)).toMatch(/^taken in: engines\/vault-1\.2\.3-.*-vendor$/);
  expect(await quorateEngine('fetch', 'vault@1.2.3')).toBe(0);
  site = await ReleaseSite.start('127.64.203.3');
});

test('export names what is missing when the cache is empty, and writes nothing', async () => {
  const file = `${workspace.root}/offline.tar`;
  expect(await quorateEngine('export', '--out', file, '--no-machines')).toBe(1);
  expect(noted.at(-1)).toContain('no engine is in the cache');
  expect(existsSync(file)).toBe(false);
});
