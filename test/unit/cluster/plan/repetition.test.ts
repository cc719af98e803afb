import { describe, expect, test } from 'vitest';
import { isInForce, NO_NODE_RECORD, NO_OP_STATE, PRODUCTION_AUTOPILOT } from '../../../../src/cluster/model/index.js';
import { Repetition } from '../../../../src/cluster/plan/index.js';
import type { Step } from '../../../../src/schema/steps/convergence.js';
import { running } from '../builders.js';

const SETTLE: Step = { type: 'settle', settings: PRODUCTION_AUTOPILOT };
const WAIT: Step = { type: 'wait', until: 'leader', nodes: [] };

describe('a step that is planned again', () => {
  test('ends the convergence with an error that names it if nothing has changed since it was done', () => {
    const repetition = new Repetition();
    const observed = running(['a-1', 'b-1', 'c-1']);
    expect(repetition.judge(observed, [SETTLE])).toBeNull();
    repetition.done(SETTLE);
    for (let poll = 0; poll < 5; poll += 1) expect(repetition.judge(observed, [WAIT])).toBeNull();
    // The step's own write advances the log, and time passes: neither counts as a change.
    const later = {
      ...observed,
      cluster: observed.cluster && { ...observed.cluster, appliedIndex: 999 },
      opState: { ...observed.opState, waiting: { key: 'leader', since: 5 } },
    };
    expect(repetition.judge(later, [SETTLE])).toMatchObject({
      code: 'QRT-STEP-REPEATED',
      message: expect.stringContaining('"set production autopilot settings"'),
    });
  });

  test('may run again after a failure and after a change, and another step may run at any time', () => {
    const repetition = new Repetition();
    const observed = running(['a-1', 'b-1', 'c-1']);
    expect(repetition.judge(observed, [SETTLE])).toBeNull();
    expect(repetition.judge(observed, [SETTLE])).toBeNull();
    repetition.done(SETTLE);
    expect(repetition.judge(observed, [{ type: 'admit', node: 'a-1' }])).toBeNull();
    expect(repetition.judge({ ...observed, secured: !observed.secured }, [SETTLE])).toBeNull();
  });

  test('may be a promotion as often as the wait for it lasts, because autopilot can miss one', () => {
    const repetition = new Repetition();
    const promote: Step = { type: 'promote', node: 'a-1' };
    const asked = (at: number) => ({
      ...running(['a-1', 'b-1', 'c-1']),
      opState: { ...NO_OP_STATE, nodes: { 'a-1': { ...NO_NODE_RECORD, promoteAskedAt: at } } },
    });
    for (let time = 1; time <= 4; time += 1) {
      expect(repetition.judge(asked(time), [promote])).toBeNull();
      repetition.done(promote);
    }
    expect(repetition.judge(asked(5), [promote])?.code).toBe('QRT-STEP-REPEATED');
  });

  test('ends the convergence even if two steps undo each other', () => {
    const repetition = new Repetition();
    const observed = running(['a-1', 'b-1', 'c-1']);
    const done = Array.from({ length: 500 }, (_, turn) => {
      const found = repetition.judge({ ...observed, secured: turn % 2 === 0 }, [SETTLE]);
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
