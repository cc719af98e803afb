import { statSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ENGINE, NEW, OLD } from '../../support/labs/engine.js';
import { fill } from '../../support/labs/fill.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { whileWatchingMemory } from '../../support/labs/memory.js';
import { expectNothingLost, figuresOf, type Rollout, rollOut } from '../../support/labs/rollout.js';
import { SOAK } from '../../support/soak.js';

const SIZES = (SOAK ? [100, 1_000] : [30, 300]).map((megabytes) => ({
  size: `${megabytes} MB`,
  bytes: megabytes * 1e6,
  values: Math.floor(megabytes * 16.384),
}));

/** Of each upgrade, in the order of the sizes. */
const measured: { readonly ms: number; readonly peakMb: number }[] = [];

describe.each(SIZES)('an upgrade of a store of $size', ({ bytes, values }) => {
  let lab: Lab;
  let access: LabAccess;
  let rollout: Rollout;
  let kept: Map<number, string>;

  beforeAll(async () => {
    lab = Lab.create({ label: 'large' });
    access = new LabAccess(lab);
    await lab.deploy(OLD);
    kept = await fill(lab, access, values);
    const [result, peakMb] = await whileWatchingMemory(lab, () => rollOut(lab, access, NEW));
    rollout = result;
    measured.push({ ms: rollout.deployMs, peakMb });
  }, 1_800_000);
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('copies all data to every new machine', async () => {
    expect(rollout.after).toMatchObject({ healthy: true, voters: 3, engine: { version: ENGINE.version } });
    for (const { id, address } of rollout.after.nodes) {
      expect(statSync(path.join(access.machine(id), 'data', 'vault.db')).size).toBeGreaterThan(bytes);
      const kv = (await access.admin(address)).kv2(MOUNT);
      for (const [number, value] of kept) expect((await kv.get(`large/${number}`))?.data['value'] === value).toBe(true);
    }
  });

  test('loses no acknowledged write', ({ annotate }) => {
    annotate(figuresOf(rollout));
    expectNothingLost(rollout);
  });
});

test('ten times the data needs less than twice the memory in any process of Quorate', ({ annotate }) => {
  const [small, large] = measured;
  annotate(JSON.stringify({ small, large }));
  expect(small?.peakMb).toBeGreaterThan(0);
  expect(large?.peakMb).toBeLessThan(2 * (small?.peakMb ?? 0));
});
