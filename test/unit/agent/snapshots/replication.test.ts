import { truncateSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { replicate } from '../../../../src/agent/snapshots/keep-replicating.js';
import { snapshots } from '../../../../src/operations/health/checks/snapshots.js';
import { copyAll } from '../../../../src/snapshots/index.js';
import { foundBy } from '../../../support/health.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { MemoryCopies } from '../../../support/snapshots/copies.js';
import { fleet, idsOn, put } from '../../../support/snapshots/fleet.js';
import { ORIGIN } from '../../../support/snapshots/kept.js';

async function three(hourly = 24) {
  const made = await fleet({ hourly, daily: 0, weekly: 0 });
  const [a, b, c] = [await made.add('a-00000000'), await made.add('b-00000000'), await made.add('c-00000000')];
  await made.form(a, b, c);
  return { ...made, a, b, c };
}

test('every member gets the retained snapshots of all former leaders, and deletes the expired ones', async () => {
  const { a, b, c } = await three(2);
  await put(a.disk, 3);
  const kept = [(await put(b.disk, 1)).id, (await put(a.disk, 2)).id];
  for (const one of [c, b, a]) expect(await one.round()).toEqual([]);
  for (const { disk } of [a, b, c]) expect(await idsOn(disk)).toEqual(kept);
});

test('a damaged archive makes no intact one expire, and is fetched from another member', async () => {
  const { a, b, c } = await three(1);
  const [old, newest] = [await put(c.disk, 2), await put(a.disk, 1)];
  truncateSync(a.disk.archiveOf(newest.id), 50);
  expect(await c.round()).toEqual([expect.stringContaining(a.id)]);
  expect(await idsOn(c.disk)).toEqual([old.id]);
  await put(b.disk, 1);
  expect(await c.round()).toEqual([]);
  expect(await idsOn(c.disk)).toEqual([newest.id]);
});

test.each([
  ['is removed from Raft', ['a-00000000']],
  ['cannot be looked up', null],
])('a node that %s gets no archive', async (_, raft) => {
  const { a, b, world } = await three();
  const { id } = await put(a.disk, 1);
  world.raft = raft;
  expect(await b.round()).toEqual([expect.stringContaining('gets no snapshots')]);
  expect(await idsOn(b.disk)).toEqual([]);
  world.raft = [a.id, b.id];
  await b.round();
  expect(await idsOn(b.disk)).toEqual([id]);
});

test('a node outside the cluster gets only the snapshot that an operator offers, once', async () => {
  const { a, add } = await three();
  const joiner = await add('a-11111111');
  const [offered, other] = [await put(a.disk, 1), await put(a.disk, 2)];
  const fetch = (manifest: typeof offered) => replicate(joiner.node, { manifest, from: a });
  await a.agent.offerSnapshot({ id: offered.id, to: { id: joiner.id, address: joiner.address } });
  await expect(fetch(other)).rejects.toThrow('gets no snapshots');
  await fetch(offered);
  await joiner.disk.remove(offered.id);
  await expect(fetch(offered)).rejects.toThrow('gets no snapshots');
});

test('on a full disk, only a snapshot that another member has makes space for the newest', async () => {
  const { a, b, world } = await three();
  const [only, , second] = [await put(b.disk, 4), await put(b.disk, 3), await put(b.disk, 2)];
  await put(a.disk, 3);
  const newest = await put(a.disk, 1);
  world.capacity = 5;
  await b.round();
  await b.round();
  expect(await idsOn(b.disk)).toEqual([newest.id, second.id, only.id]);
});

test('status reports a snapshot that stays on one node for ten minutes', async () => {
  const { a, b } = await three();
  const problems = () =>
    foundBy(snapshots, {
      observation: { nodes: [{ machine: a, status: { unreplicated_snapshots: a.node.unreplicated } }] },
      spec: { environment: 'prod' },
      report: {},
    });
  await put(a.disk, 1);
  await a.round();
  expect(await problems()).toEqual([]);
  await a.round(Date.now() + 11 * 60_000);
  expect(await problems()).toMatchObject([{ code: 'QRT-SNAPSHOT-UNREPLICATED', fix: expect.stringContaining('8206') }]);
  await b.round();
  await a.round(Date.now() + 12 * 60_000);
  expect(await problems()).toEqual([]);
});

test('a replica from before a restore does not stop new snapshots with a lower index', async () => {
  const { a, b } = await three();
  await put(a.disk, 1);
  await b.round();
  const take = async ({ disk }: typeof a) => await disk.keep(Readable.from([await archiveOf(7)]), ORIGIN);
  await expect(take(a)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-BACKWARDS' });
  expect(await take(b)).toMatchObject({ index: 7 });
});

test('a new leader uploads only the replicas that object storage is missing', async () => {
  const { a, b } = await three();
  const copies = new MemoryCopies();
  await put(a.disk, 2);
  await copyAll(a.disk, copies, ORIGIN.cluster_id);
  const { id } = await put(a.disk, 1);
  await b.round();
  const uploads = vi.spyOn(copies, 'put');
  await copyAll(b.disk, copies, ORIGIN.cluster_id);
  expect(uploads.mock.calls.map(([manifest]) => manifest.id)).toEqual([id]);
});

test('snapshots that one member has backdated make no genuine one expire, also on a new member', async () => {
  const { a, b, c, add, form } = await three(3);
  const genuine = [];
  for (const hoursAgo of [10, 11, 12]) {
    await put(a.disk, hoursAgo);
    genuine.push((await put(b.disk, hoursAgo)).id);
  }
  for (const hoursAgo of [4, 5, 6]) await put(c.disk, hoursAgo);
  for (const one of [a, b, a]) await one.round();
  const joiner = await add('b-11111111');
  await form(a, joiner, c);
  for (const one of [joiner, a, joiner]) await one.round();
  for (const { disk } of [a, b, joiner]) expect(await idsOn(disk)).toEqual(expect.arrayContaining(genuine));
});

test('a member that claims a huge snapshot makes no other delete anything', async () => {
  const { a, b, c, world } = await three();
  for (const { disk } of [a, b]) for (const hoursAgo of [2, 3]) await put(disk, hoursAgo);
  const claimed = { ...(await put(c.disk, 0)), size: 2 ** 50 };
  vi.spyOn(c.disk, 'list').mockResolvedValue([claimed]);
  world.capacity = 100;
  expect(await a.round()).toEqual([expect.stringContaining('no disk space')]);
  expect(await idsOn(a.disk)).toHaveLength(2);
});
