import { readdir, readlink, rm, symlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { ownProcess, withFileLock } from '../../../src/lib/index.js';
import { temporaryDir } from '../../support/lib/helpers.js';

const NO_WAIT = {
  onWait: () => {
    throw new Error('held');
  },
};

async function heldElsewhere(ageMs: number): Promise<string> {
  const path = join(await temporaryDir(), 'lock');
  await symlink(`7,1,another-boot,pid:[1],c0ffee,${Date.now() - ageMs}`, path);
  return path;
}

test('names its holder in the form that the previous release reads, and is released after a failure', async () => {
  const path = join(await temporaryDir(), 'lock');
  const { pid, startTime, bootId, pidNamespace } = await ownProcess();
  const target = await withFileLock(path, NO_WAIT, () => readlink(path));
  const [nonce, since] = [expect.stringMatching(/^[0-9a-f]{16}$/), expect.stringMatching(/^\d{13}$/)];
  expect(target.split(',')).toEqual([`${pid}`, `${startTime}`, bootId, pidNamespace, nonce, since]);
  await expect(withFileLock(path, NO_WAIT, () => withFileLock(path, NO_WAIT, async () => 1))).rejects.toThrow('held');
  expect(await readdir(dirname(path))).toEqual([]);
});

test('a holder that cannot be looked up keeps the lock only for the grace period', async () => {
  const options = { ...NO_WAIT, graceMs: 60_000 };
  await expect(withFileLock(await heldElsewhere(0), options, async () => 'ran')).rejects.toThrow('held');
  expect(await withFileLock(await heldElsewhere(61_000), options, async () => 'ran')).toBe('ran');
  expect(await withFileLock(await heldElsewhere(-60_000), NO_WAIT, async () => 'ran')).toBe('ran');
});

test('a holder whose lock was taken over does not release that of its successor', async () => {
  const path = join(await temporaryDir(), 'lock');
  await withFileLock(path, NO_WAIT, async () => {
    await rm(path);
    await symlink('successor', path);
  });
  expect(await readlink(path)).toBe('successor');
});
