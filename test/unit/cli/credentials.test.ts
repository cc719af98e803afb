import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { keysCommand } from '../../../src/cli/keys.js';
import { sealCredentials } from '../../../src/custody/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { call } from '../../support/cli/called.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const [SECRET, OTHER] = ['xyz~secret.of+azure', 'abc~secret.of+azure'];
const store = (dir: string, given: string | Buffer, args: readonly string[] = [], isTTY = false) => {
  const input = { stdin: Object.assign(Readable.from(given === '' ? [] : [given]), { isTTY }), ask: () => undefined };
  return call((io) => keysCommand(io, input), dir, ['credentials', 'prod', ...args]);
};

test('credentials are stored before the first deploy, without the line end of their file, and never shown', async () => {
  const dir = await temporaryDir();
  const first = await store(dir, `${SECRET}\n`);
  expect(first).toMatchObject({ exitCode: 0, stdout: '' });
  const { working } = openEnvironment(dir, 'prod');
  expect(await sealCredentials(working, '1')).toBe(SECRET);
  expect((await store(dir, SECRET)).stderr).toContain('stored before');
  expect((await store(dir, Buffer.from(`\uFEFF${SECRET}\r\n`, 'utf16le'))).stderr).toContain('stored before');
  const other = await store(dir, OTHER);
  expect(other).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('QRT-SEAL-CREDENTIALS') });
  expect((await store(dir, OTHER, ['--id', '2'])).exitCode).toBe(0);
  expect(first.stderr + other.stderr).not.toMatch(/secret\.of/);
});

test.each([
  ['', [], false, 'standard input is empty'],
  [SECRET, ['--id', '../1'], false, '"../1" is not a valid id'],
  [SECRET, [], true, 'a terminal, which would display the credentials'],
  [Buffer.from(`${SECRET}ä`, 'latin1'), [], false, 'QRT-ENCODING'],
  ['x'.repeat(40_000), [], false, 'more than'],
])('nothing is stored of %j', async (given, args, isTTY, why) => {
  const dir = await temporaryDir();
  const { exitCode, stderr } = await store(dir, given, args, isTTY);
  expect(exitCode).toBe(1);
  expect(stderr).toContain(why);
  expect(stderr).not.toContain(SECRET);
  expect(readdirSync(dir)).not.toContain('.quorate');
});
