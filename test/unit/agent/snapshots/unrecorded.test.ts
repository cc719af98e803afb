import { readdirSync, rmSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { RootKeys } from '../../../../src/agent/snapshots/unrecorded.js';
import { SnapshotDir } from '../../../../src/snapshots/index.js';
import { encodeEntry } from '../../../../src/snapshots/verify/archive.js';
import { KEY_ENTRIES } from '../../../../src/snapshots/verify/sealed-keys.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { dir, ORIGIN } from '../../../support/snapshots/kept.js';

const RECORD = { root_key: 'AAAA', generation: 'initial', shares: 3, threshold: 2 };

function disk() {
  const snapshots = new SnapshotDir(dir());
  let index = 0;
  async function take(rootKey: string, { hasRecord = false, seal = 'awskms', secrets = 0 } = {}) {
    const secret = String(encodeEntry('logical/a', Buffer.from('ciphertext')));
    const storage = encodeEntry(KEY_ENTRIES.rootKey, Buffer.from(rootKey)) + secret.repeat(secrets);
    const archive = Readable.from([await archiveOf(++index, storage)]);
    const origin = { ...ORIGIN, seal: { type: seal, key: 'key' } };
    return (await snapshots.keep(archive, origin, undefined, async () => (hasRecord ? RECORD : undefined))).id;
  }
  const rootKeys = new RootKeys(snapshots);
  return { snapshots, take, unrecorded: async () => rootKeys.unrecorded(await snapshots.list()) };
}

test('a record opens the snapshots with its root key, for as long as it is retained', async () => {
  const { snapshots, take, unrecorded } = disk();
  const [rotated, earlier] = [await take('first'), await take('second')];
  expect(await unrecorded()).toEqual([earlier, rotated]);
  const recorded = await take('second', { hasRecord: true });
  expect(await unrecorded()).toEqual([rotated]);
  await snapshots.remove(recorded);
  expect(await unrecorded()).toEqual([earlier, rotated]);
});

test('a seal without a key service needs no record', async () => {
  const { take, unrecorded } = disk();
  await take('first', { seal: 'shamir' });
  await take('second', { seal: 'peers' });
  expect(await unrecorded()).toEqual([]);
});

test('an archive that cannot be read opens no other', async () => {
  const { snapshots, take, unrecorded } = disk();
  const [earlier, recorded] = [await take('first'), await take('first', { hasRecord: true })];
  for (const id of [earlier, recorded]) rmSync(snapshots.archiveOf(id));
  expect(await unrecorded()).toEqual([earlier]);
});

test.runIf(process.platform === 'linux')('an archive is closed after its root key, and not read again', async () => {
  const { snapshots, take, unrecorded } = disk();
  const [earlier] = [await take('first', { secrets: 200_000 }), await take('first', { hasRecord: true })];
  const open = () => readdirSync('/proc/self/fd').length;
  const before = open();
  expect(await unrecorded()).toEqual([]);
  await expect.poll(open).toBeLessThanOrEqual(before);
  rmSync(snapshots.archiveOf(earlier));
  expect(await unrecorded()).toEqual([]);
});
