import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { InitStack } from '../../support/mistakes/init-stack.js';
import { seeds } from '../../support/mistakes/sequences.js';
import { backdate, expectReplicated, snapshotsOf } from '../../support/platforms/hosts/inventory.js';
import { Team } from '../../support/platforms/hosts/team.js';
import { HAS_RIG } from '../../support/stock/rig.js';

const timeout = 1_200_000;
const RELEASES = ['2.6.2', '2.7.1', '2.7.2'];

// Odd seeds have the one store and even seeds the other. The first sequence on each cluster upgrades it.
for (const [store, upgrades] of [
  ['local', [1, 15]],
  ['shared', [2, 16]],
] as const) {
  const chosen = seeds(0).filter((seed) => seed % 2 === upgrades[0] % 2);
  const sequences = [...new Set([upgrades[0], ...chosen])].map((seed) => {
    const otherwise = seed % 3 === 0 ? 'reverted' : 'unchanged';
    return [seed, upgrades.some((one) => one === seed) ? 'upgraded' : otherwise] as const;
  });

  describe.runIf(HAS_RIG && chosen.length > 0)(`the stack of init --hosts with a ${store} store`, { timeout }, () => {
    let team: Team;
    beforeAll(async () => {
      team = await Team.start('nspawn', RELEASES);
    }, timeout);
    afterAll(() => team?.stop());

    test('is deployed, and has snapshots of two days', async () => {
      await team.init();
      await team.logIn(await team.deploy());
      if (store === 'shared') await team.share();
      await team.succeeds(team.lab, 'snapshot take');
      await expectReplicated(team);
      const manual = (await snapshotsOf(team)).find(({ kind }) => kind === 'manual');
      const oldest = await backdate(team, team.servers[0], manual?.id ?? '');
      expect((await snapshotsOf(team))[0]?.id).toBe(oldest);
      await new InitStack(team).backUpBoth();
    });

    test.each(sequences)('the random mistakes of seed %d cost nothing, with the engine %s', (seed, engine) =>
      new InitStack(team).play(seed, engine),
    );
  });
}
