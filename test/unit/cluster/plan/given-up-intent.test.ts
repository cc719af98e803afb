import { expect, test } from 'vitest';
import type { NodeReport, ObservedNode } from '../../../../src/cluster/model/index.js';
import { mayStop } from '../../../../src/cluster/plan/index.js';
import { decided, desired, EMPTY, fresh, node, plus, withReport } from '../builders.js';

const IDS = ['a-2', 'b-2', 'c-2'];
const ready = { ...EMPTY, process: 'running' } as const;

/**
 * New machines of a first deploy, after an earlier one that failed and had recorded `a-1` as the node to initialize.
 */
function afterFailure(report: NodeReport | null, change: Partial<ObservedNode> = {}) {
  const machines = { ...fresh([]), nodes: IDS.map((id) => node(id, ready)) };
  return { ...plus(machines, node('a-1', report, change)), custody: { state: 'intent', node: 'a-1' } as const };
}

test.each<[string, string, NodeReport | null, Partial<ObservedNode>]>([
  ['is empty', 'initialize a-2', ready, {}],
  ['was asked and is empty', 'initialize a-2', { ...ready, hasData: true, init: 'asked' }, {}],
  ['is gone', 'initialize a-2', null, { machine: 'gone' }],
  ['has the keys', 'initialize a-1', { ...ready, initialized: true, hasData: true, init: 'replied' }, {}],
  ['lost the keys', 'refused QRT-INIT-LOST', { ...ready, initialized: true, hasData: true, init: 'asked' }, {}],
  ['has stopped', 'refused QRT-INIT-LOST', null, { machine: 'stopped' }],
  ['does not answer', 'wait agent a-1', null, { machine: 'unknown' }],
])('the node of an intent is not wanted any more and %s: %s', (_, expected, report, change) => {
  expect(decided(desired(IDS), afterFailure(report, change))).toBe(expected);
});

test('no other node is chosen to initialize while one has data', () => {
  const observed = afterFailure(null, { machine: 'gone' });
  expect(decided(desired(IDS), withReport(observed, 'b-2', { hasData: true }))).toBe('refused QRT-INIT-LOST');
});

test.each(['intent', 'reply'] as const)(
  'a first deploy that got no further than the %s may have its machines stopped',
  (state) => {
    const observed = { ...afterFailure(ready), custody: { state, node: 'a-1' } };
    expect(mayStop('a-1', observed, 400)).toEqual({ may: true });
  },
);

test('once the keys are confirmed, no machine may be stopped without a check of the membership', () => {
  const observed = { ...afterFailure(ready), custody: { state: 'confirmed', clusterId: 'the-cluster' } as const };
  expect(mayStop('a-1', observed, 400)).toMatchObject({ may: false, problem: { code: 'QRT-MEMBERSHIP-UNREADABLE' } });
});
