import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { InitStack } from '../../support/mistakes/init-stack.js';
import { seeds } from '../../support/mistakes/sequences.js';
import { takeSnapshotsOfTwoDays } from '../../support/platforms/hosts/inventory.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;
const RELEASES = ['2.6.2', '2.7.1', '2.7.2'];

const SEEDS = seeds();
/** The first sequence with each store upgrades the cluster, and every second one after it reverts that upgrade. */
const sequencesFrom = (offset: number) =>
  SEEDS.slice(0, 15).map((seed, index) => {
    const otherwise = index % 2 === 1 ? 'reverted' : 'unchanged';
    return [seed + offset, index === 0 ? 'upgraded' : otherwise] as const;
  });

describe.runIf(HAS_RIG)('the stack of init --hosts', { timeout }, () => {
  let team: Team;
  beforeAll(async () => {
    team = await Team.start('nspawn', RELEASES);
  }, timeout);
  afterAll(() => team?.stop());

  test('is deployed, and has snapshots of two days', async () => {
    await team.init();
    await team.logIn(await team.deploy());
    await takeSnapshotsOfTwoDays(team);
  });

  describe.each([
    ['local', 0],
    ['shared', 15],
  ])('with a %s store', (store, offset) => {
    beforeAll(async () => {
      if (store === 'shared') await team.share();
      await new InitStack(team).backUpBoth();
    });

    if (store === 'shared')
      test('--rebuild-state in another clone removes the nodes of an upgrade whose state was discarded', async () => {
        const site = new InitStack(team);
        const voters = await site.discardUpgrade();
        const surplus = (await site.machines()).filter((id) => !voters.includes(id));
        expect(surplus).toHaveLength(3);
        const enrolled = surplus.find((id) => id.startsWith('a-'));

        site.clone();
        await site.deployed();
        const fix = expect.stringMatching(`${enrolled} remains, .* --rebuild-state\` removes it`);
        expect((await site.lab.status()).problems).toMatchObject([{ code: 'QRT-DOWN', fix }]);
        expect(await site.deployed('--rebuild-state')).toContain(`${enrolled} is left over`);
        expect(await site.healthy()).toEqual(voters);
      });

    test.each(sequencesFrom(offset))(
      'the random mistakes of seed %d cost nothing, with the engine %s',
      (seed, engine) => new InitStack(team).play(seed, engine),
    );

    if (store === 'local')
      test('an upgrade is not applied with an outdated store or state', () =>
        new InitStack(team).playDuringUpgrade(SEEDS[0] ?? 1));
  });
});
