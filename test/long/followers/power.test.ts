import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { killAtEveryStep } from '../../support/crash/killed-command.js';
import { idsOf, refusedWith, Sites } from '../../support/followers/sites.js';
import { LeaderWatch } from '../../support/labs/leader-watch.js';
import { SteadyWrites } from '../../support/labs/steady-writes.js';
import { SOAK } from '../../support/soak.js';

/** How often the primary site loses its power. */
const RUNS = SOAK ? 10 : 2;

let sites: Sites;
let clusterId: string | null;

/** Deploys three voters and three non-voters for the tests of the present suite. */
function withSeal(seal: string): void {
  beforeAll(async () => {
    sites = new Sites('places', { FOLLOWERS: '3', QUORATE_LAB_SEAL: seal });
    await sites.lab.deploy();
    clusterId = (await sites.expectLedBy('first')).cluster_id;
  });
  afterAll(() => sites.remove());
}

describe('three voters and three non-voters, under 50 writes a second', () => {
  withSeal('static');

  test.for(Array.from({ length: RUNS }, (_, run) => run + 1))(
    'write again within 60 s of the command, lose at most 2 s, and move back without a loss: run %i',
    async (_, { annotate }) => {
      const { access } = sites;
      const { first, second } = await sites.nodes();
      const client = await SteadyWrites.start(access);
      await sites.cutPower(first);
      const commanded = Date.now();
      const result = await sites.toFollowers();
      await client.goesOn();
      const missing = await client.missing();
      const again = (client.writes.find(({ sent }) => sent > commanded)?.acknowledged ?? Number.NaN) - commanded;
      const lostMs = commanded - Math.min(commanded, ...missing.map(({ acknowledged }) => acknowledged));
      await annotate(
        `writes again after ${again} ms; ${missing.length} of ${client.writes.length} missing, ${lostMs} ms; at least ${result.lost_entries_at_least} entries`,
      );
      expect(again).toBeLessThan(60_000);
      expect(lostMs).toBeLessThanOrEqual(2_000);
      expect(missing.filter(({ acknowledged }) => acknowledged < Date.parse(result.complete_at ?? ''))).toEqual([]);
      expect(commanded - Date.parse(result.complete_at ?? '')).toBeLessThan(10_000);
      expect(result).toMatchObject({ cluster_id: clusterId, leader: result.node });
      expect([result.voters.toSorted(), result.stale.toSorted()]).toEqual([idsOf(second), idsOf(first)]);

      await sites.powerOn(first);
      const [during, leaders] = [await SteadyWrites.start(access), new LeaderWatch(access, await access.balancer())];
      await sites.back();
      await during.goesOn();
      expect(await during.missing()).toEqual([]);
      expect(await leaders.stop()).toHaveLength(2);
      await sites.expectLedBy('first');
    },
  );
});

describe('a failover and the way back, with the peer seal', () => {
  withSeal('peers');

  test('end the same when both commands are killed at every step', async ({ annotate }) => {
    const { lab, access } = sites;
    const { first } = await sites.nodes();
    const client = await SteadyWrites.start(access, 10);
    await sites.cutPower(first);
    const cut = Date.now();
    const there = await killAtEveryStep(lab, access, ['failover', lab.environment, '--to-followers', '--yes']);
    expect(there.killed.length).toBeGreaterThan(15);
    expect(await lab.status()).toMatchObject({ cluster_id: clusterId, voters: 3, failure_tolerance: 1 });
    expect(await sites.failover('--to-followers', '--yes')).toMatchObject(refusedWith('QRT-FAILOVER-ALIVE'));
    await sites.powerOn(first);
    const back = await killAtEveryStep(lab, access, ['failover', lab.environment, '--back', '--yes']);
    await annotate(`killed ${there.killed.length} times on the way there, ${back.killed.length} times on the way back`);
    await sites.expectLedBy('first');
    await client.goesOn();
    const missing = await client.missing();
    expect(missing.filter(({ acknowledged }) => acknowledged < cut - 2_000 || acknowledged > cut)).toEqual([]);
  }, 1_800_000);
});
