import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { killAtEveryStep } from '../../support/crash/killed-command.js';
import { idsOf, Places, refusedWith } from '../../support/followers/places.js';
import { LeaderWatch } from '../../support/labs/leader-watch.js';
import { SteadyWrites } from '../../support/labs/steady-writes.js';

/** How often the first place loses its power. */
const RUNS = Number(process.env['QUORATE_FAILOVER_RUNS'] ?? 10);

let places: Places;
let clusterId: string | null;

/** Deploys three voters and three followers for the tests of the present suite. */
function withSeal(seal: string): void {
  beforeAll(async () => {
    places = new Places('places', { FOLLOWERS: '3', QUORATE_LAB_SEAL: seal });
    await places.lab.deploy();
    clusterId = (await places.expectLedBy('first')).cluster_id;
  });
  afterAll(() => places.remove());
}

describe('three voters and three followers, under 50 writes a second', () => {
  withSeal('static');

  test.for(Array.from({ length: RUNS }, (_, run) => run + 1))(
    'write again within 60 s of the command, lose at most 2 s, and move back without a loss: run %i',
    async (_, { annotate }) => {
      const { access } = places;
      const { first, second } = await places.nodes();
      const client = await SteadyWrites.start(access);
      await places.cutPower(first);
      const commanded = Date.now();
      const result = await places.toFollowers();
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

      await places.powerOn(first);
      const [during, leaders] = [await SteadyWrites.start(access), new LeaderWatch(access, await access.balancer())];
      await places.back();
      await during.goesOn();
      expect(await during.missing()).toEqual([]);
      expect(await leaders.stop()).toHaveLength(2);
      await places.expectLedBy('first');
    },
  );
});

describe('a failover and the way back, with the peer seal', () => {
  withSeal('peers');

  test('end the same when both commands are killed at every step', async ({ annotate }) => {
    const { lab, access } = places;
    const { first } = await places.nodes();
    const client = await SteadyWrites.start(access, 10);
    await places.cutPower(first);
    const cut = Date.now();
    const there = await killAtEveryStep(lab, access, ['failover', lab.environment, '--to-followers', '--yes']);
    expect(there.killed.length).toBeGreaterThan(15);
    expect(await lab.status()).toMatchObject({ cluster_id: clusterId, voters: 3, failure_tolerance: 1 });
    expect(await places.failover('--to-followers', '--yes')).toMatchObject(refusedWith('QRT-FAILOVER-ALIVE'));
    await places.powerOn(first);
    const back = await killAtEveryStep(lab, access, ['failover', lab.environment, '--back', '--yes']);
    await annotate(`killed ${there.killed.length} times on the way there, ${back.killed.length} times on the way back`);
    await places.expectLedBy('first');
    await client.goesOn();
    const missing = await client.missing();
    expect(missing.filter(({ acknowledged }) => acknowledged < cut - 2_000 || acknowledged > cut)).toEqual([]);
  }, 1_800_000);
});
