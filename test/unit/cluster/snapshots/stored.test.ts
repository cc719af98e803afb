import { randomBytes } from 'node:crypto';
import { rmSync, truncateSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { agentCommands } from '../../../../src/agent/http/commands.js';
import { dispatch } from '../../../../src/agent/http/router.js';
import { AgentClient, unixChannel } from '../../../../src/channel/index.js';
import type { ClusterPlatform, MachineView } from '../../../../src/cluster/access.js';
import {
  copyStored,
  ensureLocal,
  ensureLocalOrNewer,
  findStored,
  isDeleted,
  readStored,
  storedSnapshots,
  verifyStored,
} from '../../../../src/cluster/snapshots/stored.js';
import { type SnapshotCopies, SnapshotDir } from '../../../../src/snapshots/index.js';
import { fakeNode } from '../../../support/agent/fake-node.js';
import { serve } from '../../../support/agent/socket-server.js';
import { archiveOf } from '../../../support/snapshots/archive.js';
import { MemoryCopies } from '../../../support/snapshots/copies.js';
import { dir, ORIGIN } from '../../../support/snapshots/kept.js';

/** More than an agent sends in one answer. */
const LARGE = randomBytes(3 * 1024 * 1024).toString('base64');

async function keepIn(disk: SnapshotDir, index: number, state?: string) {
  return await disk.keep(Readable.from([await archiveOf(index, state)]), ORIGIN);
}

/** A machine with a disk of its own, whose agent answers over a socket. */
async function machine() {
  const { node } = fakeNode();
  const routes = agentCommands(node);
  const socket = await serve((request, response) => void dispatch(routes, request, response));
  return { disk: new SnapshotDir(node.home.snapshots), agent: new AgentClient(unixChannel(socket)) };
}

/** The environment's directory and these machines; one without an agent does not answer. */
function access(
  machines: Readonly<Record<string, { agent: AgentClient } | null>>,
  storage: SnapshotCopies | null = null,
) {
  const views = Object.keys(machines).map((id) => ({ id, state: 'running', ownDisk: true }) as MachineView);
  const agent = async (id: string) => {
    const found = machines[id];
    if (!found) throw new Error(`${id} does not answer`);
    return found.agent;
  };
  // Nothing else of the platform is asked.
  const platform = {
    machines: async () => views,
    agent,
    snapshotStorage: async () => storage,
  } as unknown as ClusterPlatform;
  return { platform, snapshots: new SnapshotDir(dir()) };
}

test('snapshots on machines and in the environment’s directory are listed together, newest first, each once', async () => {
  const [a, b] = [await machine(), await machine()];
  const all = access({ 'a-1': a, 'b-1': b });
  const oldest = await keepIn(all.snapshots, 10);
  const middle = await keepIn(a.disk, 20);
  const newest = await keepIn(b.disk, 30);
  await all.snapshots.adopt(middle, Readable.from([await archiveOf(20)]));
  expect(await storedSnapshots(all)).toEqual({
    kept: [
      { manifest: newest, machine: 'b-1', machines: ['b-1'] },
      { manifest: middle, machine: null, machines: ['a-1'] },
      { manifest: oldest, machine: null, machines: [] },
    ],
    silent: [],
    damaged: [],
    newer: [],
  });
  expect(await findStored(all, 'latest')).toMatchObject({ machine: 'b-1' });
});

test('latest is never a snapshot in escrow', async () => {
  const all = access({});
  const ordinary = await keepIn(all.snapshots, 10);
  const escrow = await all.snapshots.keep(Readable.from([await archiveOf(20)]), { ...ORIGIN, kind: 'escrow' });
  expect((await findStored(all, 'latest')).manifest).toEqual(ordinary);
  expect((await findStored(all, escrow.id)).manifest).toEqual(escrow);
  await expect(findStored(all, 'none')).rejects.toThrow(`newest is ${ordinary.id}`);
});

test('a machine that does not answer is named, and the snapshots of the others are listed', async () => {
  const a = await machine();
  const all = access({ 'a-1': a, 'b-1': null });
  const manifest = await keepIn(a.disk, 20);
  expect(await storedSnapshots(all)).toEqual({
    kept: [{ manifest, machine: 'a-1', machines: ['a-1'] }],
    silent: ['b-1'],
    damaged: [],
    newer: [],
  });
  await expect(findStored(all, '20200101T000000Z-1')).rejects.toThrow(`newest is ${manifest.id}; b-1 did not answer`);
});

test('a damaged manifest is named unless a replica is intact, and latest does not silently mean an older one', async () => {
  const [a, b] = [await machine(), await machine()];
  const all = access({ 'a-1': a, 'b-1': b });
  const older = await keepIn(all.snapshots, 10);
  const newer = await keepIn(a.disk, 20);
  await b.disk.adopt(newer, Readable.from([await archiveOf(20)]));
  const damage = ({ disk }: typeof a) => writeFileSync(disk.archiveOf(newer.id).replace(/snap$/, 'json'), '{');

  damage(a);
  expect((await storedSnapshots(all)).damaged).toEqual([]);
  expect((await findStored(all, 'latest')).manifest).toEqual(newer);

  damage(b);
  expect((await storedSnapshots(all)).damaged).toEqual([newer.id]);
  for (const id of ['latest', newer.id])
    await expect(findStored(all, id)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-BROKEN' });
  expect((await findStored(all, older.id)).manifest).toEqual(older);
});

test.each(['here', 'on a node'])('a newer manifest %s is refused, also as latest, but no other', async (where) => {
  const a = await machine();
  const all = access({ 'a-1': a });
  const disk = where === 'here' ? all.snapshots : a.disk;
  const [older, newer] = [await keepIn(disk, 10), await keepIn(disk, 20)];
  writeFileSync(disk.archiveOf(newer.id).replace(/snap$/, 'json'), JSON.stringify({ ...newer, schema: 2 }));
  expect(await storedSnapshots(all)).toMatchObject({ damaged: [], newer: [newer.id] });
  for (const id of ['latest', newer.id])
    await expect(findStored(all, id)).rejects.toMatchObject({ code: 'QRT-OLDER-QUORATE' });
  expect((await findStored(all, older.id)).manifest).toEqual(older);
});

test('a snapshot of many pieces arrives complete, and is not deleted while it is read', async () => {
  const a = await machine();
  const all = access({ 'a-1': a });
  const manifest = await keepIn(a.disk, 20, LARGE);
  const copies = new SnapshotDir(dir());
  await copyStored(all, { manifest, machine: 'a-1', machines: ['a-1'] }, copies);
  await copies.verify(manifest);
  expect(await copies.list()).toEqual([manifest]);
  expect(await a.disk.isHeld(manifest.id, Date.now())).toBe(true);
});

test('a snapshot is copied to the environment’s directory only once', async () => {
  const a = await machine();
  const all = access({ 'a-1': a });
  const manifest = await keepIn(a.disk, 20);
  await ensureLocal(all, manifest);
  await a.disk.remove(manifest.id);
  await ensureLocal(all, manifest);
  await all.snapshots.verify(manifest);
  expect(await all.snapshots.isHeld(manifest.id, Date.now())).toBe(true);
});

test('a chosen snapshot gives way to a newer one only when the schedule has deleted it', async () => {
  const a = await machine();
  const all = access({ 'a-1': a });
  const [deleted, kept, newest] = [await keepIn(a.disk, 20), await keepIn(a.disk, 30), await keepIn(a.disk, 40)];
  await a.disk.remove(deleted.id);
  expect(await ensureLocalOrNewer(all, kept)).toEqual(kept);
  expect(await ensureLocalOrNewer(all, deleted)).toEqual(newest);
  expect(await all.snapshots.isHeld(newest.id, Date.now())).toBe(true);
});

test('neither an older snapshot nor that of another cluster replaces a deleted one', async () => {
  const all = access({});
  await keepIn(all.snapshots, 10);
  const deleted = await keepIn(all.snapshots, 20);
  await all.snapshots.keep(Readable.from([await archiveOf(30)]), { ...ORIGIN, cluster_id: 'another' });
  await all.snapshots.remove(deleted.id);
  await expect(ensureLocalOrNewer(all, deleted)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-UNKNOWN' });
});

test('latest moves on when retention deletes it during the read, and an id does not', async () => {
  const a = await machine();
  const all = access({ 'a-1': a });
  const read = async (id: string, replaced: number) => {
    const found = await readStored(all, id, async (one) => {
      if (one.manifest.index === replaced) {
        await keepIn(a.disk, replaced + 10);
        await a.disk.remove(one.manifest.id);
      }
      await verifyStored(all, one);
    });
    return found.manifest;
  };
  await keepIn(a.disk, 20);
  const newer = await read('latest', 20);
  expect(newer.index).toBe(30);
  await expect(read(newer.id, 30)).rejects.toThrow(`there is no snapshot ${newer.id} here`);
});

test('latest does not move on from a snapshot that is damaged, or whose machine stopped answering', async () => {
  const a = await machine();
  const all = access({ 'a-1': a, 'b-1': null });
  await keepIn(a.disk, 10);
  const manifest = await keepIn(a.disk, 20);
  rmSync(a.disk.archiveOf(manifest.id));
  const verifying = readStored(all, 'latest', (found) => verifyStored(all, found));
  await expect(verifying).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-MISSING' });
  await a.disk.remove(manifest.id);
  expect(await isDeleted(all, { manifest, machine: 'a-1', machines: ['a-1'] })).toBe(true);
  expect(await isDeleted(all, { manifest, machine: 'b-1', machines: ['b-1'] })).toBe(false);
});

test('a broken snapshot is found on the machine that has it, and is not copied from there', async () => {
  const a = await machine();
  const all = access({ 'a-1': a });
  const manifest = await keepIn(a.disk, 20);
  truncateSync(a.disk.archiveOf(manifest.id), 100);
  const there = { manifest, machine: 'a-1', machines: ['a-1'] };
  await expect(verifyStored(all, there)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-TRUNCATED' });
  await expect(ensureLocal(all, manifest)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-TRUNCATED' });
  expect(await all.snapshots.list()).toEqual([]);
});

test('a snapshot of a machine comes from its copy where snapshots go through object storage', async () => {
  const [a, storage] = [await machine(), new MemoryCopies()];
  const all = access({ 'a-1': a, 'b-1': null }, storage);
  const copied = await keepIn(a.disk, 20);
  await storage.put(copied, a.disk.archiveOf(copied.id));
  // This machine does not answer, and is not asked.
  await copyStored(all, { manifest: copied, machine: 'b-1', machines: ['b-1'] }, all.snapshots);
  const uncopied = await keepIn(a.disk, 30);
  await copyStored(all, { manifest: uncopied, machine: 'a-1', machines: ['a-1'] }, all.snapshots);
  expect(await all.snapshots.list()).toEqual([uncopied, copied]);
});

test('a damaged replica is passed over while another machine has an intact one', async () => {
  const [a, b] = [await machine(), await machine()];
  const all = access({ 'a-1': a, 'b-1': b });
  const manifest = await keepIn(a.disk, 20);
  await b.disk.addReplica(manifest, Readable.from([await archiveOf(20)]));
  truncateSync(a.disk.archiveOf(manifest.id), 10);
  const stored = await findStored(all, manifest.id);
  await verifyStored(all, stored);
  await ensureLocal(all, manifest);
  await all.snapshots.verify(manifest);
  truncateSync(b.disk.archiveOf(manifest.id), 10);
  await expect(verifyStored(all, stored)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-TRUNCATED' });
});
