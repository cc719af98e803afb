import { describe, expect, test } from 'vitest';
import { isInForce, NO_NODE_RECORD, NO_OP_STATE, PRODUCTION_AUTOPILOT } from '../../../../src/cluster/model/index.js';
import { Repetition } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import type { Step } from '../../../../src/schema/steps/convergence.js';
import { desired, running, withMembership } from '../builders.js';

const DESIRED = desired(['a-1', 'b-1', 'c-1']);
const CONTEXT = { desired: DESIRED, capabilities: engineCapabilities(DESIRED.engine) };
const SETTLE: Step = { type: 'settle', settings: PRODUCTION_AUTOPILOT };
const WAIT: Step = { type: 'wait', until: 'leader', nodes: [] };

describe('a step that is planned again', () => {
  test('ends the convergence with an error that names it if nothing has changed since it was done', () => {
    const repetition = new Repetition();
    const observed = running(['a-1', 'b-1', 'c-1']);
    expect(repetition.judge(observed, [SETTLE], CONTEXT)).toBeNull();
    repetition.done(SETTLE);
    for (let poll = 0; poll < 5; poll += 1) expect(repetition.judge(observed, [WAIT], CONTEXT)).toBeNull();
    // The step's own write advances the log, and time passes: neither counts as a change.
    const later = {
      ...observed,
      cluster: observed.cluster && { ...observed.cluster, appliedIndex: 999 },
      opState: { ...observed.opState, waiting: { key: 'leader', since: 5 } },
    };
    expect(repetition.judge(later, [SETTLE], CONTEXT)).toMatchObject({
      code: 'QRT-STEP-REPEATED',
      message: expect.stringContaining('"set production autopilot settings"'),
    });
  });

  test.each<[Step, string]>([
    [{ type: 'release' }, "autopilot's cleanup_dead_servers is still true instead of false"],
    [{ type: 'remove', node: 'b-1' }, 'the Raft role of b-1 is still voter instead of none'],
    [{ type: 'withdraw', node: 'b-1' }, 'the flag "admitted" of b-1 is still true instead of false'],
    [{ type: 'step-down', node: 'a-1' }, 'the leader is still a-1'],
  ])('names the value that %o did not change', (step, value) => {
    const repetition = new Repetition();
    const autopilot = { ...PRODUCTION_AUTOPILOT, cleanupDeadServers: true };
    const observed = withMembership(running(['a-1', 'b-1', 'c-1']), { autopilot });
    repetition.judge(observed, [step], CONTEXT);
    repetition.done(step);
    expect(repetition.judge(observed, [step], CONTEXT)?.message).toContain(value);
  });

  test('may run again after a failure and after a change, and another step may run at any time', () => {
    const repetition = new Repetition();
    const observed = running(['a-1', 'b-1', 'c-1']);
    expect(repetition.judge(observed, [SETTLE], CONTEXT)).toBeNull();
    expect(repetition.judge(observed, [SETTLE], CONTEXT)).toBeNull();
    repetition.done(SETTLE);
    expect(repetition.judge(observed, [{ type: 'admit', node: 'a-1' }], CONTEXT)).toBeNull();
    expect(repetition.judge({ ...observed, secured: !observed.secured }, [SETTLE], CONTEXT)).toBeNull();
  });

  test('may be a promotion as often as the wait for it lasts, because autopilot can miss one', () => {
    const repetition = new Repetition();
    const promote: Step = { type: 'promote', node: 'a-1' };
    const asked = (at: number) => ({
      ...running(['a-1', 'b-1', 'c-1']),
      opState: { ...NO_OP_STATE, nodes: { 'a-1': { ...NO_NODE_RECORD, promoteAskedAt: at } } },
    });
    for (let time = 1; time <= 4; time += 1) {
      expect(repetition.judge(asked(time), [promote], CONTEXT)).toBeNull();
      repetition.done(promote);
    }
    expect(repetition.judge(asked(5), [promote], CONTEXT)?.code).toBe('QRT-STEP-REPEATED');
  });

  test('ends the convergence even if two steps undo each other', () => {
    const repetition = new Repetition();
    const observed = running(['a-1', 'b-1', 'c-1']);
    const done = Array.from({ length: 500 }, (_, turn) => {
      const found = repetition.judge({ ...observed, secured: turn % 2 === 0 }, [SETTLE], CONTEXT);
      repetition.done(SETTLE);
      return found;
    });
    expect(done.findIndex((found) => found !== null)).toBe(200);
  });
});

test('a wanted zero counts as in force, because the engine reads a zero as "leave it as it is"', () => {
  const present = { ...PRODUCTION_AUTOPILOT, minQuorum: 3 };
  expect(isInForce(PRODUCTION_AUTOPILOT, present)).toBe(true);
  expect(isInForce({ ...PRODUCTION_AUTOPILOT, minQuorum: 5 }, present)).toBe(false);
  expect(isInForce({ ...PRODUCTION_AUTOPILOT, cleanupDeadServers: true }, present)).toBe(false);
});
