import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { freeSpace, SnapshotDir } from '../../../src/snapshots/index.js';
import { archiveOf } from '../../support/snapshots/archive.js';
import { dir, ORIGIN } from '../../support/snapshots/kept.js';

const KEEP = { hourly: 0, daily: 0, weekly: 0 };
const DAY_MS = 24 * 3_600_000;

/** A directory with these snapshots, the oldest first, and the ids of all. */
async function dirOf(kinds: readonly ('scheduled' | 'manual' | 'escrow')[]) {
  const snapshots = new SnapshotDir(dir());
  const ids: string[] = [];
  for (const [index, kind] of kinds.entries()) {
    const archive = Readable.from([await archiveOf(index + 1)]);
    ids.push((await snapshots.keep(archive, { ...ORIGIN, kind })).id);
  }
  return { snapshots, ids };
}

test('snapshots with a copy make room first, then expired ones, then the others', async () => {
  // The schedule keeps none of its own here, but manual ones for as long as they are young.
  const { snapshots, ids } = await dirOf(['manual', 'scheduled', 'manual', 'scheduled', 'scheduled']);
  const [first, second, third, fourth, newest] = ids;
  await snapshots.markCopied(third ?? '', 'a place');
  const removed = await freeSpace(snapshots, KEEP, Date.now() - DAY_MS, async () => true);
  expect(removed).toEqual([third, second, fourth, first]);
  expect((await snapshots.list()).map(({ id }) => id)).toEqual([newest]);
});

test('no more snapshots are deleted than it takes, and none that is read or in escrow', async () => {
  const { snapshots, ids } = await dirOf(['escrow', 'scheduled', 'scheduled', 'scheduled']);
  const [escrow, held = '', old, newest] = ids;
  await snapshots.hold({ id: held });
  expect(await freeSpace(snapshots, KEEP, Date.now(), async () => false)).toEqual([]);
  const lacksRoom = async () => (await snapshots.list()).length > 3;
  expect(await freeSpace(snapshots, KEEP, Date.now(), lacksRoom)).toEqual([old]);
  expect(await freeSpace(snapshots, KEEP, Date.now(), async () => true)).toEqual([]);
  expect((await snapshots.list()).map(({ id }) => id)).toEqual([newest, held, escrow]);
});
