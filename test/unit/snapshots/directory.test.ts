import { createReadStream, readdirSync, utimesSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { SnapshotDir } from '../../../src/snapshots/index.js';
import { archiveOf } from '../../support/snapshots/archive.js';
import { dir, kept, ORIGIN } from '../../support/snapshots/kept.js';

const archive = async (index: number) => Readable.from([await archiveOf(index)]);

test('a broken archive is not kept and leaves nothing behind', async () => {
  const root = dir();
  const cut = (await archiveOf()).subarray(0, 300);
  const keeping = new SnapshotDir(root).keep(Readable.from([cut]), ORIGIN);
  await expect(keeping).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-BROKEN' });
  expect(readdirSync(root)).toEqual([]);
});

test('what a killed run has left goes after a day, and not while it may still be written', async () => {
  const root = dir();
  for (const name of ['.draft-old', '.draft-new']) writeFileSync(path.join(root, name), 'half an archive');
  const before = Date.now() / 1_000 - 25 * 3_600;
  utimesSync(path.join(root, '.draft-old'), before, before);
  await new SnapshotDir(root).keep(await archive(1), ORIGIN);
  expect(readdirSync(root).filter((name) => name.startsWith('.draft-'))).toEqual(['.draft-new']);
});

test('a snapshot with a lower index than the last one is refused, except for another cluster', async () => {
  const snapshots = new SnapshotDir(dir());
  await snapshots.keep(await archive(50), ORIGIN);
  await expect(snapshots.keep(await archive(49), ORIGIN)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-BACKWARDS' });
  await snapshots.keep(await archive(3), { ...ORIGIN, cluster_id: 'another' });
  expect((await snapshots.list()).map(({ index }) => index).toSorted()).toEqual([3, 50]);
});

test('a snapshot in escrow is never the latest, and counts its log entries by itself', async () => {
  const snapshots = new SnapshotDir(dir());
  const first = await snapshots.keep(await archive(50), ORIGIN);
  const ahead = await snapshots.keep(await archive(70), { ...ORIGIN, kind: 'escrow' });
  const next = await snapshots.keep(await archive(60), ORIGIN);
  const behind = await snapshots.keep(await archive(55), { ...ORIGIN, kind: 'escrow' });
  expect(await snapshots.find('latest')).toEqual(next);
  await Promise.all([first, next].map(({ id }) => snapshots.remove(id)));
  await expect(snapshots.find('latest')).rejects.toThrow('none was taken');
  for (const one of [ahead, behind]) expect(await snapshots.find(one.id)).toEqual(one);
});

test('snapshots with the same index in the same second are kept as separate ones, each with its kind', async () => {
  const snapshots = new SnapshotDir(dir());
  const kinds = ['manual', 'scheduled', 'scheduled'] as const;
  await Promise.all(kinds.map(async (kind) => snapshots.keep(await archive(50), { ...ORIGIN, kind })));
  expect((await snapshots.list()).map(({ kind }) => kind).toSorted()).toEqual(kinds);
});

test('a manifest that cannot be read hides no other snapshot', async () => {
  const { snapshots, manifest, file } = await kept();
  writeFileSync(path.join(path.dirname(file), '29990101T000000Z-1.json'), '{');
  expect(await snapshots.list()).toEqual([manifest]);
  expect(await snapshots.find('latest')).toEqual(manifest);
});

test('the error for an unknown id names the newest snapshot', async () => {
  const { snapshots, manifest } = await kept();
  await expect(snapshots.find('yesterday')).rejects.toThrow(`newest is ${manifest.id}`);
});

test('a copy is complete and does not depend on the original', async () => {
  const { snapshots, manifest, file } = await kept();
  const copies = new SnapshotDir(dir());
  await copies.adopt(manifest, createReadStream(file));
  await snapshots.remove(manifest.id);
  expect(await snapshots.list()).toEqual([]);
  expect(await copies.list()).toEqual([manifest]);
  await copies.verify(manifest);
});
