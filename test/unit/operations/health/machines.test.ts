import { expect, test } from 'vitest';
import { clocks } from '../../../../src/operations/health/checks/clocks.js';
import { disks } from '../../../../src/operations/health/checks/disks.js';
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
