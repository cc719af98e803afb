import { expect, onTestFinished, test } from 'vitest';
import type { Environment } from '../../../src/environment/index.js';
import { fetchSnapshot } from '../../../src/environment/snapshot-copies.js';
import { inStorage } from '../../../src/operations/kits/backups.js';
import { manifestsListed } from '../../../src/platforms/hosts/set-up/stored-copies.js';
import type { SnapshotManifest } from '../../../src/schema/index.js';
import { allCopies, newestCopy, ObjectCopies, SnapshotDir } from '../../../src/snapshots/index.js';
import { bucket } from '../../support/snapshots/bucket.js';
import { put } from '../../support/snapshots/fleet.js';
import { dir, ORIGIN } from '../../support/snapshots/kept.js';

const REFUSED = { code: 'QRT-OLDER-QUORATE' };
const inNewerFormat = (manifest: SnapshotManifest) => JSON.stringify({ ...manifest, schema: 2 });

async function twoCopies() {
  const { storage, objects } = await bucket();
  const disk = new SnapshotDir(dir());
  const [recent, old] = [await put(disk, 1), await put(disk, 30)];
  const copies = new ObjectCopies(storage, ORIGIN.cluster_id);
  onTestFinished(() => copies.close());
  for (const one of [recent, old]) await copies.put(one, disk.archiveOf(one.id));
  const raiseVersion = (one: SnapshotManifest) =>
    objects.set(`/snapshots/${ORIGIN.cluster_id}/scheduled/${one.id}.json`, Buffer.from(inNewerFormat(one)));
  const fetch = (id: string) => fetchSnapshot({ snapshots: new SnapshotDir(dir()) } as Environment, copies, id);
  return { storage, copies, recent, old, raiseVersion, fetch };
}

test('a copy of a newer format is refused, also as latest, and hides no other', async () => {
  const { copies, recent, old, raiseVersion, fetch } = await twoCopies();
  raiseVersion(recent);
  await expect(fetch('latest')).rejects.toMatchObject({ ...REFUSED, fix: expect.stringContaining(old.id) });
  for (const id of [recent.id, `scheduled/${recent.id}`]) await expect(fetch(id)).rejects.toMatchObject(REFUSED);
  expect(await fetch(old.id)).toEqual(old);
  expect([await allCopies(copies), await newestCopy(copies)]).toEqual([[old], old]);
  raiseVersion(old);
  await expect(fetch('latest')).rejects.toMatchObject(REFUSED);
});

test('an earlier copy of a newer format does not stop latest', async () => {
  const { recent, old, raiseVersion, fetch } = await twoCopies();
  raiseVersion(old);
  expect(await fetch('latest')).toEqual(recent);
});

test('the listings for a restore from kits report the copies of a newer format', async () => {
  const { storage, recent, old, raiseVersion } = await twoCopies();
  raiseVersion(recent);
  const backups = inStorage(storage, ORIGIN.cluster_id, undefined, () => undefined);
  onTestFinished(() => backups.close?.());
  const newer: string[] = [];
  expect(await backups.list((id) => newer.push(id))).toEqual([old]);
  const output = `scheduled/${old.id} ${JSON.stringify(old)}\nscheduled/${recent.id} ${inNewerFormat(recent)}`;
  expect(manifestsListed(output, (id) => newer.push(id))).toEqual([old]);
  expect(newer).toEqual([recent.id, recent.id]);
});
