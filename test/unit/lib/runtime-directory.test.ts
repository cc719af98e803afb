import { chmod, lstat, mkdir, symlink } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { runtimeDirectory, socketPath } from '../../../src/lib/index.js';
import { temporaryDir } from '../../support/lib/helpers.js';

const { uid } = userInfo();

afterEach(() => vi.unstubAllEnvs());

async function parent() {
  const dir = await temporaryDir();
  vi.stubEnv('XDG_RUNTIME_DIR', dir);
  return dir;
}

test('sockets live in a private directory of the user', async () => {
  const dir = await parent();
  expect(await socketPath('a-12345678')).toBe(join(dir, `quorate-${uid}`, 'a-12345678.sock'));
  expect((await lstat(await runtimeDirectory())).mode & 0o777).toBe(0o700);
});

test('racing callers all get the directory', async () => {
  const dir = await parent();
  const found = await Promise.all(Array.from({ length: 8 }, () => runtimeDirectory()));
  expect(new Set(found)).toEqual(new Set([join(dir, `quorate-${uid}`)]));
});

test('without a usable XDG_RUNTIME_DIR the temporary directory is used', async () => {
  const dir = await temporaryDir();
  vi.stubEnv('TMPDIR', dir);
  for (const unusable of ['', join(dir, 'missing')]) {
    vi.stubEnv('XDG_RUNTIME_DIR', unusable);
    expect(await runtimeDirectory()).toBe(join(dir, `quorate-${uid}`));
  }
});

test('a directory that others can enter is refused', async () => {
  const dir = await parent();
  await mkdir(join(dir, `quorate-${uid}`));
  await chmod(join(dir, `quorate-${uid}`), 0o755);
  await expect(runtimeDirectory()).rejects.toMatchObject({
    code: 'QRT-RUNTIME-DIR',
    message: expect.stringMatching(/mode is 755, expected 700/),
  });
});

test('a link planted in a shared temporary directory is refused', async () => {
  const dir = await parent();
  await symlink(await temporaryDir(), join(dir, `quorate-${uid}`));
  await expect(runtimeDirectory()).rejects.toMatchObject({ code: 'QRT-RUNTIME-DIR' });
});

test('a socket path that the kernel would refuse is refused with the limit', async () => {
  await parent();
  await expect(socketPath('x'.repeat(108))).rejects.toMatchObject({
    code: 'QRT-RUNTIME-DIR',
    message: expect.stringMatching(/at most 107 bytes/),
  });
});
