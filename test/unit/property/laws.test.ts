import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { EVERYTHING } from '../../support/everything.js';
import { runs, scenarios } from '../../support/property/arbitraries.js';
import { CALM, SEAL_LIVES, storm } from '../../support/property/lives.js';
import { play, type Scenario } from '../../support/property/sim/scenario.js';

const LONG = 1_800_000;

/** Only the long suite uses new random lives every time: what a default run finds has to be found again. */
const SEED = EVERYTHING ? {} : { seed: 20_261_122 };

/** The long tier interrupts an operation at every point. */
const STRIDE = EVERYTHING ? 1 : 13;

/** The violations of a run, with the end of its log when there are any. */
function judged(scenario: Scenario): readonly string[] {
  const { violations, world } = play(scenario);
  return violations.length === 0 ? [] : [...violations, ...world.log.slice(-40)];
}

describe('the laws of the planner', () => {
  test(
    'hold at every step in any life of a cluster, which converges once nothing goes wrong any more',
    () => {
      fc.assert(
        fc.property(scenarios, (scenario) => {
          expect(judged(scenario)).toEqual([]);
        }),
        { numRuns: runs(EVERYTHING ? 2_100 : 200), ...SEED },
      );
    },
    LONG,
  );

  // A node that missed the migration leads again before the new seal was recorded.
  test('hold when the leader hangs in the moment in which it moves the storage to another seal', () => {
    const hanging = [
      { kind: 'machine-stopped', at: 3, whom: 1 },
      { kind: 'operator-killed', at: 48, whom: 0 },
      { kind: 'leader-hangs', at: 67, whom: 0 },
    ] as const;
    const life: Scenario = { ...CALM, engine: 'vault', seal: 'transit', seed: 1_954_217_621, changes: ['seal'] };
    expect(judged({ ...life, faults: hanging })).toEqual([]);
  });

  test('hold when a joiner wins an election before its listener is opened', () => {
    const faults = storm(['operator-killed', 9, 0], ['election', 9, 1]);
    expect(judged({ ...CALM, seal: 'shamir', seed: 11, faults })).toEqual([]);
  });

  test('hold when the only leader is lost while a joiner stays sealed', () => {
    const life: Scenario = { ...CALM, seal: 'shamir', size: 1, changes: ['engine'], defect: 'no-unseal', defective: 1 };
    expect(judged({ ...life, reaction: 'deploy-again', faults: storm(['machine-gone', 35, 0]) })).toEqual([]);
  });

  const engines = ['vault', 'openbao'] as const;
  const lives = engines.flatMap((engine) => (['transit', 'shamir'] as const).map((seal) => [engine, seal] as const));

  test.each(lives)(
    'hold when the operator is killed at any point of bootstrapping, upgrading and scaling %s with %s',
    (engine, seal) => {
      const life: Scenario = {
        ...CALM,
        engine,
        seal,
        seed: 11,
        changes: ['upgrade', 'scale'],
      };
      const points = countPauses(life);
      expect(points).toBeGreaterThan(100);
      for (let at = 1; at <= points; at += STRIDE) {
        expect({ at, log: judged({ ...life, faults: storm(['operator-killed', at, 0]) }) }).toEqual({
          at,
          log: [],
        });
      }
    },
    LONG,
  );

  test.each(lives)(
    'hold when the operator is killed at any point of migrating %s from %s to the other seal, which then ends',
    (engine, seal) => {
      const life: Scenario = {
        ...CALM,
        engine,
        seal,
        seed: 13,
        changes: ['seal'],
      };
      const points = countPauses(life);
      for (let at = 1; at <= points; at += STRIDE) {
        const { violations, world } = play({ ...life, faults: storm(['operator-killed', at, 0]) });
        expect({ at, violations, log: violations.length > 0 ? world.log.slice(-40) : [] }).toEqual({
          at,
          violations: [],
          log: [],
        });
        expect([world.seal, seal].toSorted()).toEqual(['shamir', 'transit']);
        expect(world.log.filter((line) => line.endsWith(' seals anew'))).toHaveLength(1);
      }
    },
    LONG,
  );

  test.each(['transit', 'shamir'] as const)(
    'hold when the operator is killed at any point of moving from Vault to OpenBao with %s',
    (seal) => {
      const life: Scenario = { ...CALM, seal, seed: 17, changes: ['engine'] };
      const points = countPauses(life);
      for (let at = 1; at <= points; at += STRIDE) {
        const { violations, world } = play({ ...life, faults: storm(['operator-killed', at, 0]) });
        expect({ at, violations, log: violations.length > 0 ? world.log.slice(-40) : [] }).toEqual({
          at,
          violations: [],
          log: [],
        });
        expect(world.engine).toBe('openbao');
      }
    },
    LONG,
  );

  test.each([
    ['vault', 3],
    ['openbao', 3],
    ['vault', 5],
  ] as const)(
    'hold when the operator of %s is killed at any point of a rollout of %i nodes with a hook, and rolls back',
    (engine, size) => {
      const life: Scenario = {
        ...CALM,
        engine,
        seed: 7,
        size,
        changes: ['upgrade'],
        hook: 'yes',
        reaction: 'roll-back',
      };
      const points = countPauses(life);
      const ends = new Set<string>();
      for (let at = 1; at <= points; at += STRIDE) {
        const { violations, world } = play({ ...life, faults: storm(['operator-killed', at, 0]) });
        expect({ at, violations, log: violations.length > 0 ? world.log.slice(-40) : [] }).toEqual({
          at,
          violations: [],
          log: [],
        });
        const end = world.log.find((line) => / ended QRT-(ROLLED-BACK|NO-WAY-BACK)/.test(line));
        if (end !== undefined) ends.add(end.replace(/^\d+ /, ''));
      }
      expect([...ends].sort()).toEqual(['ended QRT-NO-WAY-BACK', 'ended QRT-ROLLED-BACK']);
    },
    LONG,
  );

  test.each(engines)(
    'hold when the operator of %s is killed at any point of going back by a snapshot, and no newer data is left',
    (engine) => {
      const life: Scenario = {
        ...CALM,
        engine,
        seed: 3,
        changes: ['upgrade', 'return'],
      };
      const points = countPauses(life);
      for (let at = 1; at <= points; at += STRIDE) {
        const { violations, world } = play({ ...life, faults: storm(['operator-killed', at, 0]) });
        expect({ at, violations }).toEqual({ at, violations: [] });
        expect(world.raft?.versions).toHaveLength(1);
        expect(world.log.join('\n')).toMatch(/restore of (1\.19\.0|2\.4\.4)/);
      }
    },
    LONG,
  );

  test.each(SEAL_LIVES)('hold when the seal is changed while things go wrong: %s', (_, life) => {
    expect(judged(life)).toEqual([]);
  });

  test('expect no roll-back to bring nodes back that an interrupted scale-down had removed', () => {
    const { violations, world } = play({
      ...CALM,
      changes: ['scale', 'scale', 'upgrade'],
      faults: storm(['machine-stopped', 41, 0]),
      defect: 'redirects',
      defective: 1,
      reaction: 'roll-back',
    });
    expect(violations).toEqual([]);
    expect(world.log.join('\n')).toContain('QRT-ROLLED-BACK The new nodes a-6, b-7 and c-8 were removed again: a-6:');
  });

  test('let no new node vote before the hook has passed, even if the last old node cannot be reached', () => {
    const { violations } = play({
      ...CALM,
      seed: 1287682277,
      changes: ['nothing', 'scale'],
      faults: storm(
        ['operator-killed', 25, 0],
        ['machine-stopped', 24, 1],
        ['machine-stopped', 78, 0],
        ['cut', 81, 0],
        ['machine-stopped', 80, 1],
      ),
      defective: 1,
      reaction: 'roll-back',
      hook: 'no',
    });
    expect(violations).toEqual([]);
  });

  test('do not trust a node just because it was a member before an interrupted scale-down removed it', () => {
    const { violations, world } = play({
      ...CALM,
      engine: 'openbao',
      seal: 'shamir',
      size: 5,
      changes: ['scale', 'scale'],
      faults: storm(['operator-killed', 112, 0]),
      defective: 1,
      reaction: 'roll-back',
    });
    expect(violations).toEqual([]);
    expect(world.log.join('\n')).toMatch(/reset d-4[\s\S]*prove d-4[\s\S]*promote d-4/);
  });

  test.each(engines)(
    'hold when the operator of %s is killed at any point of rolling a bad image back',
    (engine) => {
      const life: Scenario = {
        ...CALM,
        engine,
        seed: 9,
        changes: ['upgrade'],
        defect: 'redirects',
        defective: 1,
      };
      const points = countPauses(life);
      for (let at = 1; at <= points; at += STRIDE) {
        expect({ at, log: judged({ ...life, faults: storm(['operator-killed', at, 0]) }) }).toEqual({
          at,
          log: [],
        });
      }
    },
    LONG,
  );

  test('hold when the operator is killed at any point of moving a single node to OpenBao', () => {
    const life: Scenario = { ...CALM, engine: 'vault', size: 1, changes: ['engine'] };
    const points = countPauses(life);
    for (let at = 1; at <= points; at += STRIDE) {
      expect({ at, log: judged({ ...life, faults: storm(['operator-killed', at, 0]) }) }).toEqual({ at, log: [] });
    }
  });

  test.each(engines)(
    'hold when any old machine of %s, the leader included, is lost at any moment of a rollout',
    (engine) => {
      const life: Scenario = {
        ...CALM,
        engine,
        seed: 5,
        changes: ['upgrade'],
      };
      for (let at = 15; at <= 120; at += EVERYTHING ? 3 : 15) {
        for (let whom = 0; whom < 3; whom += 1) {
          const faults = storm(['machine-gone', at, whom]);
          expect({ at, whom, log: judged({ ...life, faults }) }).toEqual({ at, whom, log: [] });
        }
      }
    },
    LONG,
  );
});

/** In how many places a life can be interrupted. */
function countPauses(life: Scenario): number {
  return play(life).pauses;
}
