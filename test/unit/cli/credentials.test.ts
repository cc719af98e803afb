import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { keysCommand } from '../../../src/cli/keys.js';
import { sealCredentials } from '../../../src/custody/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { call } from '../../support/cli/called.js';
import { temporaryFolder } from '../../support/state/temporary-folder.js';

const [SECRET, OTHER] = ['xyz~secret.of+azure', 'abc~secret.of+azure'];
const store = (folder: string, given: string, args: readonly string[] = [], isTTY = false) => {
  const input = { stdin: Object.assign(Readable.from(given === '' ? [] : [given]), { isTTY }), ask: () => undefined };
  return call((shell) => keysCommand(shell, input), folder, ['credentials', 'prod', ...args]);
};

test('credentials are stored before the first deploy, without the line end of their file, and never shown', async () => {
  const folder = await temporaryFolder();
  const first = await store(folder, `${SECRET}\n`);
  expect(first).toMatchObject({ exitCode: 0, stdout: '' });
  const { working } = openEnvironment(folder, 'prod');
  expect(await sealCredentials(working, '1')).toBe(SECRET);
  expect((await store(folder, SECRET)).stderr).toContain('stored before');
  const other = await store(folder, OTHER);
  expect(other).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('QRT-SEAL-CREDENTIALS') });
  expect((await store(folder, OTHER, ['--id', '2'])).exitCode).toBe(0);
  expect(first.stderr + other.stderr).not.toMatch(/secret\.of/);
});

test.each([
  ['', [], false, 'standard input is empty'],
  [SECRET, ['--id', '../1'], false, '"../1" is not a valid id'],
  [SECRET, [], true, 'a terminal, which would display the credentials'],
  ['x'.repeat(40_000), [], false, 'more than'],
])('nothing is stored of %j', async (given, args, isTTY, why) => {
  const folder = await temporaryFolder();
  const { exitCode, stderr } = await store(folder, given, args, isTTY);
  expect(exitCode).toBe(1);
  expect(stderr).toContain(why);
  expect(stderr).not.toContain(SECRET);
  expect(readdirSync(folder)).not.toContain('.quorate');
});
