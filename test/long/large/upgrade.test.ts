import { randomBytes } from 'node:crypto';
import { readFileSync, readlinkSync, statSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { ENGINE, NEW, OLD } from '../../support/labs/engine.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { processesBelow } from '../../support/labs/processes.js';
import { expectNothingLost, figuresOf, type Rollout, rollOut } from '../../support/labs/rollout.js';

/** Base64 turns three bytes into four, so each value has 64 KiB. */
const VALUE_BYTES = 48 * 1024;
const AT_ONCE = 16;
const KEPT = 512;
const SIZES = [
  { size: '100 MB', bytes: 100e6, values: 1_638 },
  { size: '1 GB', bytes: 1e9, values: 16_384 },
];

/** Of each upgrade, in the order of the sizes. */
const measured: { readonly ms: number; readonly peakMb: number }[] = [];

describe.each(SIZES)('an upgrade of a store of $size', ({ bytes, values }) => {
  let lab: Lab;
  let access: LabAccess;
  let rollout: Rollout;
  const kept = new Map<number, string>();

  beforeAll(async () => {
    lab = Lab.create({ label: 'large' });
    access = new LabAccess(lab);
    await lab.deploy(OLD);
    await fill();
    let peakMb = 0;
    const watch = setInterval(() => {
      peakMb = Math.max(peakMb, largestOfOurs(lab));
    }, 1_000);
    rollout = await rollOut(lab, access, NEW).finally(() => clearInterval(watch));
    measured.push({ ms: rollout.deployMs, peakMb });
  }, 1_800_000);
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  async function fill(): Promise<void> {
    const { leader, nodes } = await lab.status();
    const address = nodes.find(({ id }) => id === leader)?.address ?? '';
    await access.prepareMount(address);
    let next = 0;
    const workers = Array.from({ length: AT_ONCE }, async () => {
      for (let number = next++; number < values; number = next++) {
        const value = randomBytes(VALUE_BYTES).toString('base64');
        await (await access.admin(address)).kv2(MOUNT).put(`large/${number}`, { value }, { deadlineMs: 60_000 });
        if (number % KEPT === 0) kept.set(number, value);
      }
    });
    await Promise.all(workers);
  }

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

/** The highest peak of resident memory among command, provider, agents and load balancer, in MB. */
function largestOfOurs({ dir }: Lab): number {
  const peaks = processesBelow(dir).map(({ pid }) => {
    try {
      if (readlinkSync(`/proc/${pid}/exe`) !== process.execPath) return 0;
      return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1_000;
    } catch {
      // It has ended meanwhile.
      return 0;
    }
  });
  return Math.round(Math.max(0, ...peaks));
}
