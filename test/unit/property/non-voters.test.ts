import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { STAGES } from '../../../src/cluster/plan/decide.js';
import type { Stage } from '../../../src/cluster/plan/decision.js';
import { EVERYTHING } from '../../support/everything.js';
import { runs, scenarios } from '../../support/property/arbitraries.js';
import { CALM, storm } from '../../support/property/lives.js';
import { type Change, play, type Scenario } from '../../support/property/sim/scenario.js';

const LONG = 1_800_000;
const SEED = EVERYTHING ? {} : { seed: 20_261_226 };

const CHANGES: readonly Change[] = ['failover', 'failover', 'back', 'followers', 'scale', 'upgrade', 'new-image'];

const withNonVoters: fc.Arbitrary<Scenario> = fc
  .tuple(scenarios, fc.constantFrom(1, 3), fc.array(fc.constantFrom(...CHANGES), { maxLength: 4 }))
  .map(([life, count, changes]) => ({ ...life, engine: 'openbao', followers: Math.min(count, life.size), changes }));

const THERE_AND_BACK: Scenario = { ...CALM, engine: 'openbao', followers: 3, changes: ['failover', 'back'] };

function judged(scenario: Scenario): readonly string[] {
  const { violations, world } = play(scenario);
  return violations.length === 0 ? [] : [...violations, ...world.log.slice(-40)];
}

describe('with non-voters, the laws of the planner', () => {
  test(
    'hold in any life of a cluster, failovers included',
    () => {
      fc.assert(
        fc.property(withNonVoters, (life) => {
          expect(judged(life)).toEqual([]);
        }),
        { numRuns: runs(EVERYTHING ? 1_000 : 20), ...SEED },
      );
    },
    LONG,
  );

  test('hold when the operator is killed at any point of bootstrapping, failing over and moving back', () => {
    const { pauses } = play(THERE_AND_BACK);
    expect(pauses).toBeGreaterThan(100);
    for (let at = 1; at <= pauses; at += EVERYTHING ? 1 : 7) {
      const log = judged({ ...THERE_AND_BACK, faults: storm(['operator-killed', at, 0]) });
      expect({ at, log }).toEqual({ at, log: [] });
    }
  });

  test('hold when the data of a new node is damaged while it is rolled back', () => {
    const faults = storm(['data-damaged', 48, 8], ['lease-lost', 1, 0], ['machine-gone', 8, 8]);
    const life: Scenario = { ...THERE_AND_BACK, seed: 0, size: 5, changes: ['back'], hook: 'no', faults };
    expect(judged(life)).toEqual([]);
    expect(play(life).world.log.join('\n')).toMatch(/fault data-damaged (\S+)\n.*ROLLED-BACK.* reset \1\n/s);
  });

  test('hold when a non-voter joins while a dead voter waits for its replacement', () => {
    const faults = storm(['operator-killed', 113, 0], ['machine-stopped', 38, 0]);
    const life: Scenario = { ...THERE_AND_BACK, seed: 0, changes: ['new-image'], reaction: 'roll-back', faults };
    expect(judged(life)).toEqual([]);
    expect(play(life).world.log.join('\n')).toMatch(
      /fault machine-stopped (\S+)\n.* join fa-\d+ .* remove \1\n.* promote /s,
    );
  });

  test('move leadership back once', () => {
    const { world } = play(THERE_AND_BACK);
    const back = world.log.slice(world.log.findIndex((line) => line.endsWith('the first place is to lead')));
    expect(back.filter((line) => line.endsWith(' leads'))).toEqual([expect.stringMatching(/ [a-c]-\d+ /)]);
    expect(world.voters().map((id) => id.split('-')[0])).toEqual(expect.arrayContaining(['a', 'b', 'c']));
    expect(world.voters()).toHaveLength(3);
  });

  test('hold when non-voters come with a move from Vault, which would give them a vote', () => {
    const { world, violations } = play({ ...CALM, changes: ['engine-and-followers'] });
    expect(violations).toEqual([]);
    expect([world.voters().length, world.raft?.servers.size]).toEqual([3, 4]);
  });

  test.each<[string, (planContext: Parameters<Stage>[0]) => Parameters<Stage>[0]]>([
    ['treats followers as voters', (observed) => ({ ...observed, voting: observed.wanted, following: [] })],
    ['wipes nobody', (observed) => ({ ...observed, returned: [] })],
  ])('catch a planner that %s', (_, mistake) => {
    const stages = STAGES.map(
      (stage): Stage =>
        (planContext) =>
          stage(mistake(planContext)),
    );
    expect(play(THERE_AND_BACK, stages).violations).not.toEqual([]);
  });
});
