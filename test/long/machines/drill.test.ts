import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { CountingClient } from '../../support/labs/counting-client.js';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess } from '../../support/labs/lab-access.js';

const report = z.object({
  struck: z.array(z.string()),
  leader_before: z.string(),
  leader_after: z.string(),
  leader_ms: z.number(),
  whole_ms: z.number(),
  writes: z.object({
    writes: z.number(),
    failed: z.number(),
    lost: z.number(),
    gap_ms: z.number().nullable(),
    problem: z.null(),
  }),
});

const PLATFORMS = [
  { machines: 'process', here: true },
  { machines: 'nspawn', here: HAS_MACHINES },
] as const;

describe.each(PLATFORMS)('drills on $machines machines', ({ machines, here }) => {
  describe.runIf(here)('measure the effect of a fault and leave a healthy cluster', () => {
    const lab = Lab.create({ label: 'drill', variables: { QUORATE_LAB_MACHINES: machines } });
    const access = new LabAccess(lab);
    const drill = (...args: readonly string[]) =>
      lab.quorate(['drill', args[0] ?? '', lab.environment, ...args.slice(1)]);
    const drilled = async (...args: readonly string[]) => {
      const counting = await CountingClient.start(access, await access.balancer(), 200);
      const done = await drill(...args, '--json').finally(() => counting.stop());
      expect(done.exitCode, done.text).toBe(0);
      expect(counting.old).toEqual([]);
      expect(counting.count).toBeGreaterThan(0);
      return report.parse(JSON.parse(done.stdout));
    };

    beforeAll(async () => {
      await lab.deploy();
      await access.prepareMount(await access.balancer());
    });
    afterAll(async () => {
      await access.close();
      await lab.remove();
    });

    test('a plan changes nothing', async () => {
      const before = await lab.status();
      const plan = await drill('failover', '--plan');
      expect(plan.stdout).toMatch(/^1\. cut the power of .*\n2\. wait until every voter is back/);
      expect(await lab.status()).toMatchObject({ healthy: true, leader: before.leader });
    });

    test('power loss of the leader: another leads, nothing acknowledged is lost', async () => {
      const seen = await drilled('failover');
      expect(seen.struck).toEqual([seen.leader_before]);
      expect(seen.leader_after).not.toBe(seen.leader_before);
      expect(seen.writes.lost).toBe(0);
      expect(seen.writes.gap_ms).toBeGreaterThan(300);
      expect(await lab.status()).toMatchObject({ healthy: true, voters: 3, failure_tolerance: 1 });
    });

    test('reboot of all: the same members come back by themselves', async () => {
      const before = (await lab.status()).nodes.map(({ id }) => id);
      const seen = await drilled('reboot');
      expect([...seen.struck].sort()).toEqual([...before].sort());
      // Even if the same node leads again, there was no leader while the engines started.
      expect(seen.leader_ms).toBeGreaterThan(500);
      expect(seen.writes.lost).toBe(0);
      const after = await lab.status();
      expect(after).toMatchObject({ healthy: true, voters: 3 });
      expect(after.nodes.map(({ id }) => id)).toEqual(before);
    });

    if (machines === 'nspawn')
      test('the zone of the leader is cut off: no acknowledged write is lost', async () => {
        const seen = await drilled('partition');
        expect(seen.struck).toContain(seen.leader_before);
        expect(seen.leader_after).not.toBe(seen.leader_before);
        expect(seen.writes.lost).toBe(0);
        expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
      });

    if (machines === 'nspawn')
      test('the newest snapshot is restored into a fenced copy whose seal server is a real machine', async () => {
        const done = await drill('restore', '--json');
        expect(done.exitCode, done.text).toBe(0);
        expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
      });

    if (machines === 'process')
      test('a zone without a network of its own cannot be cut off', async () => {
        const refused = await drill('partition');
        expect(refused.exitCode).toBe(1);
        expect(refused.text).toContain('QRT-NO-ZONE');
        expect(await lab.status()).toMatchObject({ healthy: true, voters: 3 });
      });

    test('an unknown zone is refused with the names of the zones', async () => {
      const refused = await drill('failover', '--zone', 'zone-9');
      expect(refused.exitCode).toBe(1);
      expect(refused.text).toContain('no voter is in zone zone-9: expected one of zone-1, zone-2, zone-3');
    });
  });
});
