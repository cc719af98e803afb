import { describe, expect, it } from 'vitest';
import { NO_OP_STATE, type Observation } from '../../../../src/cluster/index.js';
import { decideHealing, type HealingRules, notStarted } from '../../../../src/operations/heal/losses.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';

const MINUTE = 60_000;
const NOON = Date.parse('2026-06-01T12:00:00Z');
const RULES: HealingRules = { patienceMs: 5 * MINUTE, mostPerHour: 2, window: null };
const NOTHING: Parameters<typeof decideHealing>[1] = { schema: 1, lost: {}, replaced: [] };

/** The cluster with machines that its platform reports like this; all others run. */
function seen(...states: readonly ('gone' | 'stopped' | 'unknown')[]) {
  const deployed = spec(THREE);
  const nodes = Object.values(deployed.members).map(({ machine_id: id }, index) => ({
    id,
    machine: states[index] ?? 'running',
  }));
  return { spec: deployed, observation: { observed: { nodes, opState: NO_OP_STATE } } as unknown as Observation };
}

/** What is decided minute by minute while the machines stay as they are. */
function decided(minutes: number, what: ReturnType<typeof seen>, rules = RULES, before = NOTHING, start = NOON) {
  const { losses } = decideHealing(what, before, rules, start);
  return decideHealing(what, losses, rules, start + minutes * MINUTE).decision;
}

describe('a lost machine', () => {
  it('is replaced once it has been lost for as long as it may come back', () => {
    const [slot] = Object.keys(seen().spec.members);
    expect(decided(4, seen('stopped'))).toMatchObject({ kind: 'wait' });
    expect(decided(5, seen('stopped'))).toEqual({ kind: 'replace', slots: [slot] });
    expect(decided(5, seen('gone'))).toMatchObject({ kind: 'replace' });
  });

  it('does not wait for a time that a wrong clock has recorded', () => {
    const { losses } = decideHealing(seen('gone'), NOTHING, RULES, NOON + 600 * MINUTE);
    expect(decided(5, seen('gone'), RULES, losses)).toMatchObject({ kind: 'replace' });
  });

  it('counts as not started when it is still off after a first attempt', () => {
    const what = seen('stopped', 'gone');
    const [first = '', second = '', third = ''] = Object.keys(what.spec.members);
    const begun = { ...NOTHING, begun: [first, second, third] };
    expect(notStarted(what, begun)).toEqual([what.spec.members[first]?.machine_id]);
    expect(notStarted(what, NOTHING)).toEqual([]);
  });

  it('is forgotten when it comes back, and one that does not answer is not lost', () => {
    const { losses } = decideHealing(seen('stopped'), NOTHING, RULES, NOON);
    const back = decideHealing(seen(), losses, RULES, NOON + MINUTE);
    expect(back).toEqual({ decision: { kind: 'nothing' }, losses: NOTHING });
    expect(decided(60, seen('unknown'))).toEqual({ kind: 'nothing' });
  });

  it('is left to a person when no quorum is left, or when too many were replaced within the hour', () => {
    expect(decided(60, seen('gone', 'stopped'))).toMatchObject({
      kind: 'refuse',
      reason: expect.stringContaining('quorum'),
    });
    const often = { ...NOTHING, replaced: [10, 20].map((ago) => new Date(NOON - ago * MINUTE).toISOString()) };
    expect(decided(5, seen('gone'), RULES, often)).toMatchObject({
      kind: 'refuse',
      reason: expect.stringContaining('hour'),
    });
    expect(decided(55, seen('gone'), RULES, often)).toMatchObject({ kind: 'replace' });
  });

  it('goes on being replaced until that has succeeded, together with those that are lost meanwhile', () => {
    const since = new Date(NOON - MINUTE).toISOString();
    const begun = { ...NOTHING, lost: { 'x-1': since }, begun: ['x'] };
    const [slot = ''] = Object.keys(seen().spec.members);
    const whole = decideHealing(seen(), begun, RULES, NOON);
    expect(whole).toEqual({ decision: { kind: 'replace', slots: ['x'] }, losses: begun });
    expect(decided(5, seen('gone'), RULES, begun)).toEqual({ kind: 'replace', slots: [slot, 'x'] });
  });

  it('is not replaced any further while the cluster has no leader', () => {
    const { spec: deployed, observation } = seen('unknown', 'unknown', 'unknown');
    const dark = { ...observation, observed: { ...observation.observed, cluster: null } };
    const begun = { ...NOTHING, begun: ['x'] };
    const result = decideHealing({ spec: deployed, observation: dark }, begun, RULES, NOON);
    expect(result).toEqual({ decision: { kind: 'nothing' }, losses: begun });
  });

  it('waits for the window only while another loss could be borne', () => {
    const night = { ...RULES, window: { from: 22 * 60, to: 5 * 60 } };
    // One of three: the next loss ends the quorum.
    expect(decided(5, seen('gone'), night)).toMatchObject({ kind: 'replace' });
    const five = seen('gone');
    const [first] = Object.values(five.spec.members);
    if (first === undefined) throw new Error('there are members');
    const more = Object.fromEntries(
      ['d', 'e'].map((slot) => [slot, { ...first, slot, machine_id: `${slot}-00000000` }]),
    );
    const large = {
      spec: { ...five.spec, members: { ...five.spec.members, ...more } },
      observation: {
        observed: {
          opState: NO_OP_STATE,
          nodes: [
            ...five.observation.observed.nodes,
            ...Object.values(more).map(({ machine_id }) => ({ id: machine_id, machine: 'running' })),
          ],
        },
      } as unknown as Observation,
    };
    expect(decided(5, large, night)).toMatchObject({ kind: 'wait', reason: expect.stringContaining('window') });
    expect(decided(5, large, night, NOTHING, Date.parse('2026-06-01T23:00:00Z'))).toMatchObject({ kind: 'replace' });
  });
});
