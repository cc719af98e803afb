import { expect, test } from 'vitest';
import type { Observed } from '../../../../src/cluster/model/index.js';
import { isWeighed } from '../../../../src/cluster/observe/plan-context.js';
import { planContextOf } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import { assertMayBeRemoved } from '../../../../src/operations/members/remove.js';
import { desired, NOW, running, withNode, withServers } from '../../cluster/builders.js';

const THREE = ['a-1', 'b-1', 'c-1'];
const FIVE = ['a-1', 'b-1', 'c-1', 'd-1', 'e-1'];

function judge(observed: Observed, node: string) {
  const what = desired(THREE);
  return assertMayBeRemoved(planContextOf(what, observed, engineCapabilities(what.engine), NOW), node, 'a-1');
}

const refusal = (observed: Observed, node: string): string => {
  try {
    judge(observed, node);
    return 'none';
  } catch (error) {
    return error instanceof Error && 'code' in error ? String(error.code) : String(error);
  }
};

const stopped = (observed: Observed, node: string) => withNode(observed, node, { machine: 'stopped', report: null });
const silent = (observed: Observed, node: string) => withNode(observed, node, { report: null });

test('a dead peer may be removed: it only counts against the quorum', () => {
  expect(judge(stopped(running(THREE), 'c-1'), 'c-1')).toEqual({ voters: ['a-1', 'b-1'], quorum: 2, tolerance: 0 });
  expect(judge(stopped(running(FIVE), 'e-1'), 'e-1')).toMatchObject({ quorum: 3, tolerance: 1 });
});

test('a live voter may not be removed from an odd number of them: fewer nodes could fail', () => {
  expect(refusal(running(THREE), 'c-1')).toBe('QRT-TOLERANCE-AT-RISK');
  expect(refusal(running(FIVE), 'e-1')).toBe('QRT-TOLERANCE-AT-RISK');
});

test('a live voter may be removed from an even number of them', () => {
  expect(judge(running([...THREE, 'd-1']), 'd-1')).toMatchObject({ quorum: 2, tolerance: 1 });
});

test('the leader may never be removed', () => {
  expect(refusal(running([...THREE, 'd-1']), 'a-1')).toBe('QRT-QUORUM-AT-RISK');
});

test('a live voter may not be removed while the quorum depends on it', () => {
  expect(refusal(stopped(running(THREE), 'c-1'), 'b-1')).toBe('QRT-QUORUM-AT-RISK');
});

test('unknown is not down: an unreachable node may not be removed until the operator declares it lost', () => {
  const observed = silent(running(THREE), 'c-1');
  expect(refusal(observed, 'c-1')).toBe('QRT-NODE-UNREACHABLE');
  const declared = { ...observed, opState: { ...observed.opState, declaredLost: ['c-1'] } };
  expect(judge(declared, 'c-1')).toMatchObject({ quorum: 2 });
});

test('a member without a vote may be removed, and a node that is no member cannot', () => {
  const voteless = withServers(running(THREE), (servers) =>
    servers.map((server) => (server.id === 'c-1' ? { ...server, voter: false } : server)),
  );
  expect(judge(voteless, 'c-1')).toMatchObject({ voters: ['a-1', 'b-1'] });
  expect(refusal(running(THREE), 'd-1')).toBe('QRT-NOT-A-MEMBER');
});

test('a running voter that does not answer at the moment is looked at again before votes are weighed', () => {
  const weighed = (observed: Observed, node: string) => {
    const what = desired(THREE);
    return isWeighed(planContextOf(what, observed, engineCapabilities(what.engine), NOW), node);
  };
  expect(weighed(running(THREE), 'b-1')).toBe(true);
  expect(weighed(silent(running(THREE), 'c-1'), 'b-1')).toBe(false);
  expect(weighed(silent(running(THREE), 'c-1'), 'c-1')).toBe(true);
  const doubted = withServers(running(THREE), (servers) =>
    servers.map((server) => ({ ...server, healthy: server.id !== 'c-1' })),
  );
  expect(weighed(doubted, 'c-1')).toBe(false);
  expect(weighed(stopped(running(THREE), 'c-1'), 'b-1')).toBe(true);
});
