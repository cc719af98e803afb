import { expect, test } from 'vitest';
import { clocks } from '../../../../src/operations/health/checks/clocks.js';
import { disks, memory } from '../../../../src/operations/health/checks/resources.js';
import { servers } from '../../../../src/operations/health/checks/servers.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { clusterOf, foundBy, statusFrom } from '../../../support/health.js';
import { observationOf } from '../../cluster/status/observation.js';

const [A, B] = THREE;
const MIB = 1024 ** 2;
const GIB = 1024 ** 3;
const disk = (free_bytes: number, size_bytes: number) => observationOf({ [A]: { disk: { free_bytes, size_bytes } } });

test('a disk is reported before it is full: below 2 GiB, or below a twentieth of a small one', async () => {
  for (const roomy of [disk(3 * GIB, 500 * GIB), disk(10 * MIB, 100 * MIB), observationOf()])
    expect(await foundBy(disks, clusterOf(roomy))).toEqual([]);
  for (const full of [disk(GIB, 500 * GIB), disk(4 * MIB, 100 * MIB), disk(0, 50 * GIB)]) {
    expect(await foundBy(disks, clusterOf(full))).toMatchObject([
      { code: 'QRT-NODE-DISK', message: expect.stringContaining(A) },
    ]);
  }
});

test('inodes and memory are reported before they run out', async () => {
  const inodes = (free: number, total: number) => clusterOf(observationOf({ [A]: { inodes: { free, total } } }));
  expect(await foundBy(disks, inodes(10_000, 30_000_000))).toEqual([]);
  expect(await foundBy(disks, inodes(1_000, 20_000))).toEqual([]);
  expect(await foundBy(disks, inodes(999, 20_000))).toMatchObject([{ code: 'QRT-NODE-INODES' }]);

  const left = (available_bytes: number, total_bytes: number) =>
    clusterOf(observationOf({ [A]: { memory: { available_bytes, total_bytes } } }));
  expect(await foundBy(memory, left(GIB, 64 * GIB))).toEqual([]);
  expect(await foundBy(memory, left(60 * MIB, GIB))).toEqual([]);
  expect(await foundBy(memory, left(40 * MIB, GIB))).toMatchObject([{ code: 'QRT-NODE-MEMORY' }]);
});

test('a server without memory is the cause of a node that does not answer, and of no other', async () => {
  const server = { host: { address: '192.0.2.1' }, strays: [], misowned: [], moved: [], starved: [A, B], risks: [] };
  const observed = { ...clusterOf(observationOf({ [B]: { silent: true } })), servers: [server] };
  expect(await foundBy(servers, observed)).toMatchObject([{ code: 'QRT-NODE-MEMORY', subject: { ids: [B] } }]);
});

test.for([
  ['unwritable', 'QRT-DISK-UNWRITABLE'],
  ['disk', 'QRT-DISK-HANGS'],
  ['connections', 'QRT-NO-CONNECTIONS'],
  ['clock', 'QRT-CLOCK-SKEW'],
] as const)('the fault `%s` is listed before its symptoms, and its node does not count', async ([kind, code]) => {
  const fault = { since: '2026-01-01T00:00:00Z', reason: 'a reason' };
  const faults = [
    { ...fault, kind: 'log' as const },
    { ...fault, kind },
  ];
  const { problems, failure_tolerance } = await statusFrom(clusterOf(observationOf({ [B]: { faults } })));
  expect(problems[0]).toMatchObject({ code, subject: { ids: [B] } });
  expect(failure_tolerance).toBe(0);
});

test('a clock that is wrong by more than five seconds is reported, as ahead or as behind', async () => {
  expect(await foundBy(clocks, clusterOf(observationOf({ [A]: { skewMs: 4_000 }, [B]: { skewMs: -4_000 } })))).toEqual(
    [],
  );
  const said = (
    await foundBy(clocks, clusterOf(observationOf({ [A]: { skewMs: 61_000 }, [B]: { skewMs: -7_200 } })))
  ).map(({ message }) => message);
  expect(said).toEqual([
    `the clock of ${A} is 61.0 s ahead of this host's`,
    `the clock of ${B} is 7.2 s behind this host's`,
  ]);
});

test('both make the cluster unhealthy, and have a fix', async () => {
  const { healthy, problems } = await statusFrom(
    clusterOf(observationOf({ [A]: { disk: { free_bytes: 0, size_bytes: GIB } }, [B]: { skewMs: 90_000 } })),
  );
  expect(healthy).toBe(false);
  expect(problems.filter(({ fix }) => fix !== '').map(({ code }) => code)).toEqual(
    expect.arrayContaining(['QRT-NODE-DISK', 'QRT-CLOCK-SKEW']),
  );
});
