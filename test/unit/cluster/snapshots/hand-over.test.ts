import { randomBytes } from 'node:crypto';
import { truncateSync } from 'node:fs';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { collectSnapshots, discardSnapshots, OpStateStore, writeSpec } from '../../../../src/cluster/index.js';
import { NO_NODE_RECORD } from '../../../../src/cluster/model/index.js';
import { shareSnapshot } from '../../../../src/cluster/snapshots/share.js';
import { drain, type Environment } from '../../../../src/environment/index.js';
import { pruneSnapshotsJob } from '../../../../src/operations/snapshots/prune.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { fleet, idsOn, put } from '../../../support/snapshots/fleet.js';
import { ORIGIN } from '../../../support/snapshots/kept.js';

const LAST_COPY = { code: 'QRT-SNAPSHOT-LAST-COPY' };
const UPLOAD = 'PUT /v1/snapshots/piece';

/** Two servers after an upgrade, whose old nodes are not destroyed yet. */
async function upgraded(old = {}) {
  const made = await fleet();
  const blue = [await made.add('a-00000000', old), await made.add('b-00000000', old)] as const;
  const green = [await made.add('a-11111111'), await made.add('b-11111111')] as const;
  await made.form(...green);
  const { store, snapshots, platform } = made.access;
  const left = { ...NO_NODE_RECORD, removeAskedAt: 1, absentSince: 2 };
  const nodes = Object.fromEntries(blue.map(({ id }) => [id, left]));
  await new OpStateStore(store).update((opState) => ({ ...opState, nodes }));
  await writeSpec(store, spec(THREE, { snapshots: made.spec.snapshots, audit: null }));
  const client = {
    machines: async () => (await platform.machines()).map((machine) => ({ ...machine, role: 'member' })),
    state: async (id: string) => made.nodes.get(id).state,
    channel: async (id: string) => made.nodes.get(id).channel,
    // No engine runs here, so no node has an audit log.
    auditFile: async () => Buffer.alloc(0),
  };
  const environment = { name: 'prod', store, snapshots, agent: platform.agent, platformClient: async () => client };
  const destroy = async (machine: (typeof blue)[number]) => {
    await drain(environment as unknown as Environment, machine.id, { deadlineMs: 0 });
    made.nodes.delete(machine.id);
  };
  const collect = async (approved: string[] = []) => {
    await discardSnapshots(made.context, approved);
    await collectSnapshots(made.context, ORIGIN.cluster_id);
  };
  return { ...made, blue, green, destroy, collect };
}

test.each([
  ['directly', {}, false],
  ['through the workstation past a firewall', { closed: true }, true],
])('a deploy gives the members the snapshots of the old nodes %s', async (_, old, isRelayed) => {
  const { blue, green, collect, world } = await upgraded(old);
  const large = await put(blue[0].disk, 1, 'scheduled', randomBytes(1_200_000).toString('base64'));
  const manual = await put(blue[1].disk, 2, 'manual');
  await put(blue[1].disk, 24 * 40, 'manual');
  await collect();
  for (const { disk } of green) {
    expect(await idsOn(disk)).toEqual([large.id, manual.id]);
    await disk.verify(large);
  }
  expect(world.requests.includes(UPLOAD)).toBe(isRelayed);
});

test('a server needs space for only one more snapshot', async () => {
  const { blue, green, collect, world } = await upgraded();
  for (const { disk } of blue) for (const age of [1, 2, 3, 4]) await put(disk, age);
  const all = await idsOn(blue[0].disk);
  world.capacity = 5;
  await collect();
  for (const { disk } of green) expect(await idsOn(disk)).toEqual(all);
});

test('snapshots that do not fit keep their machine until a plan that lists them is applied', async () => {
  const { blue, collect, destroy, world, access } = await upgraded();
  const [first, second] = [(await put(blue[0].disk, 1)).id, (await put(blue[0].disk, 2)).id];
  const stranded = async () => (await new OpStateStore(access.store).read()).strandedSnapshots;
  world.capacity = 0;
  await collect();
  expect(await stranded()).toEqual([first, second]);
  await collect([second]);
  await expect(destroy(blue[0])).rejects.toMatchObject({ ...LAST_COPY, message: expect.stringContaining(first) });
  await collect([first]);
  expect(await stranded()).toEqual([]);
  await destroy(blue[0]);
});

test('an approved snapshot is kept if it fits by then', async () => {
  const { blue, green, collect } = await upgraded();
  const { id } = await put(blue[0].disk, 1);
  await collect([id]);
  expect(await idsOn(green[0].disk)).toEqual([id]);
});

test('a silent agent keeps its machine, and a damaged snapshot does not', async () => {
  const { blue, destroy } = await upgraded();
  blue[0].answers = 0;
  await expect(destroy(blue[0])).rejects.toMatchObject(LAST_COPY);
  truncateSync(blue[1].disk.archiveOf((await put(blue[1].disk, 1)).id), 50);
  await destroy(blue[1]);
});

test("a destroy saves the snapshots in the environment's directory", async () => {
  const { green, destroy, access } = await upgraded();
  const { id } = await put(green[0].disk, 1);
  await put(green[1].disk, 1);
  await new OpStateStore(access.store).write({ ...(await new OpStateStore(access.store).read()), dissolved: true });
  await destroy(green[0]);
  expect(await idsOn(access.snapshots)).toEqual([id]);
});

test("an operator's snapshot is uploaded once, and reaches only the members", async () => {
  const { blue, green, context, access, world } = await upgraded();
  const manifest = await put(access.snapshots, 1, 'manual');
  await shareSnapshot(context, manifest);
  for (const { disk } of green) expect(await idsOn(disk)).toEqual([manifest.id]);
  for (const { disk } of blue) expect(await idsOn(disk)).toEqual([]);
  expect(world.requests.filter((request) => request === UPLOAD)).toHaveLength(1);
});

test('a pre-upgrade snapshot that no node could store is reported, and uploaded by the next deploy', async () => {
  const { green, context, access, world, lines, collect } = await upgraded();
  const manifest = await put(access.snapshots, 1, 'upgrade');
  await put(access.snapshots, 2, 'escrow');
  world.capacity = 0;
  await shareSnapshot(context, manifest);
  expect(lines.at(-1)).toContain('is only on this workstation');
  world.capacity = 9;
  await collect();
  expect(await idsOn(green[0].disk)).toEqual([manifest.id]);
});

test('prune deletes on the nodes what nobody reads, and it is not replicated back', async () => {
  const { green, context } = await upgraded();
  const [newest, read] = [await put(green[0].disk, 1), await put(green[0].disk, 2), await put(green[0].disk, 3)];
  await green[1].round();
  await green[1].disk.hold(read);
  const job = await pruneSnapshotsJob({ hourly: 1, daily: 0, weekly: 0 })(context, []);
  for (const { run } of job.steps) await run(context);
  expect(await idsOn(green[1].disk)).toEqual([newest.id, read.id]);
  await put(green[1].disk, 3);
  await green[0].round();
  expect(await idsOn(green[0].disk)).toEqual([newest.id, read.id]);
});

test('law 18: no step destroys the last copy of a retained snapshot', async () => {
  const outcomes = new Set<string>();
  const history = fc.record({
    old: fc.record({ closed: fc.boolean() }),
    holders: fc.array(fc.subarray<0 | 1>([0, 1], { minLength: 1 }), { minLength: 1, maxLength: 4 }),
    capacity: fc.integer({ min: 0, max: 6 }),
    answers: fc.array(fc.oneof(fc.constant(999), fc.nat(6)), { minLength: 4, maxLength: 4 }),
    unknown: fc.subarray([0, 1, 2, 3], { maxLength: 2 }),
    collects: fc.boolean(),
  });
  const holds = fc.asyncProperty(history, async ({ old, holders, capacity, answers, unknown, collects }) => {
    const { blue, green, nodes, collect, destroy, world } = await upgraded(old);
    const wanted = new Set<string>();
    for (const [age, indexes] of holders.entries())
      for (const at of indexes) wanted.add((await put(blue[at].disk, age)).id);
    const left = async () => new Set((await Promise.all([...nodes.values()].map(({ disk }) => idsOn(disk)))).flat());
    world.capacity = capacity;
    for (const [index, one] of [...blue, ...green].entries()) {
      one.state = unknown.includes(index) ? 'unknown' : 'running';
      one.answers = unknown.includes(index) ? 0 : (answers[index] ?? 0);
    }
    if (collects) await collect().catch(() => undefined);
    for (const { status } of await Promise.allSettled(blue.map(destroy))) outcomes.add(status);
    expect(await left()).toEqual(wanted);

    world.capacity = 99;
    for (const one of nodes.values()) Object.assign(one, { state: 'running', answers: 999 });
    for (const one of blue.filter(({ id }) => nodes.has(id))) await destroy(one);
    expect(await left()).toEqual(wanted);
  });
  await fc.assert(holds, { seed: 18, numRuns: 15, endOnFailure: true });
  expect(outcomes).toEqual(new Set(['fulfilled', 'rejected']));
});
