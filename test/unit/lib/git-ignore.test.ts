import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeShares } from '../../../src/cli/unseal/write-shares.js';
import { createPersonalKey } from '../../../src/custody/pgp/personal-keys.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const sharesOf = (...texts: string[]) => ({
  recipients: texts.map(() => ({ name: 'alice', fingerprint: 'ab'.repeat(20) })),
  messages: texts.map(btoa),
});

async function repository() {
  const project = await temporaryDir();
  const env = { PATH: process.env['PATH'] };
  const git = (...args: string[]) => execFileSync('git', args, { cwd: project, env, encoding: 'utf8' });
  git('init', '--quiet');
  writeFileSync(join(project, 'main.ts'), '');
  return { project, addable: () => git('ls-files', '--others', '--exclude-standard').trim().split('\n') };
}

test('Git ignores the store, exported shares and personal keys in a repository without a .gitignore', async () => {
  const { project, addable } = await repository();
  const { working } = openEnvironment(project, 'prod');
  expect(existsSync(join(project, '.quorate'))).toBe(false);
  await working.write('keys/one', { key: 'secret' });
  await writeShares(join(project, 'shares'), 'share', sharesOf('one'));
  await createPersonalKey({ HOME: project }, 'alice');
  expect(addable()).toEqual(['main.ts']);
});

test('the store of an earlier release is ignored once it is opened', async () => {
  const { project, addable } = await repository();
  mkdirSync(join(project, '.quorate/prod'), { recursive: true });
  writeFileSync(join(project, '.quorate/prod/key'), 'secret');
  expect(addable()).toContain('.quorate/prod/key');
  openEnvironment(project, 'prod');
  expect(addable()).toEqual(['main.ts']);
});

test.for([
  ['no final line break', Buffer.from('dist')],
  ['CRLF', Buffer.from('dist\r\n')],
  ['UTF-16', Buffer.from('\ufeffdist\r\n', 'utf16le')],
] as const)('an export into the project hides only the shares, and keeps a .gitignore with %s', async ([, own]) => {
  const { project, addable } = await repository();
  writeFileSync(join(project, '.gitignore'), own);
  for (const kind of ['share', 'seal-share']) await writeShares(project, kind, sharesOf('one'));
  expect(addable()).toEqual(['.gitignore', 'main.ts']);
  expect(readFileSync(join(project, '.gitignore')).subarray(0, own.length)).toEqual(own);
});

test('an export can be repeated, and neither replaces other shares nor mixes with them', async () => {
  const dir = await temporaryDir();
  const files = await writeShares(dir, 'share', sharesOf('one'));
  expect(await writeShares(dir, 'share', sharesOf('one'))).toEqual(files);
  const other = writeShares(dir, 'share', sharesOf('two', 'three'));
  await expect(other).rejects.toMatchObject({ code: 'QRT-SHARE-EXISTS' });
  const kept = readdirSync(dir).filter((name) => name.endsWith('.pgp'));
  expect(kept.map((name) => readFileSync(join(dir, name), 'utf8'))).toEqual(['one']);
});
