import { describe, expect, test } from 'vitest';
import type { Observed } from '../../../../src/cluster/model/index.js';
import {
  decided,
  desired,
  EMPTY,
  NOW,
  node,
  plus,
  running,
  withMembership,
  withNode,
  withReport,
} from '../builders.js';

const OLD = ['a-1', 'b-1', 'c-1'];
const SCALED = desired([...OLD, 'd-1', 'e-1']);

function scaled(): Observed {
  return plus(running(OLD), node('d-1', EMPTY), node('e-1', EMPTY));
}

function held(observed: Observed, seconds = 899): Observed {
  const { autopilot } = observed.cluster?.membership ?? {};
  if (autopilot === undefined) throw new Error('no membership');
  const set = withMembership(observed, { autopilot: { ...autopilot, serverStabilizationTime: seconds } });
  return { ...set, opState: { ...set.opState, hold: { leader: 'a-1', seconds } } };
}

describe('joining', () => {
  test('begins with configuration', () => {
    expect(decided(SCALED, withNode(scaled(), 'd-1', { configuration: 'none' }))).toBe('configure d-1');
  });

  test('needs a hold on Vault Community, which is no longer than the leader has led', () => {
    expect(decided(SCALED, scaled())).toBe('hold 899');
  });

  test('goes on under the hold, all nodes at once', () => {
    expect(decided(SCALED, held(scaled()))).toBe('join d-1, join e-1');
  });

  test('sets the hold again if another node leads: it was lost with the old leader', () => {
    const moved = held(scaled());
    const opState = { ...moved.opState, hold: { leader: 'b-1', seconds: 899 } };
    expect(decided(SCALED, { ...moved, opState })).toBe('hold 899');
  });

  test('does not rely on a hold that is longer than the leader has led', () => {
    expect(decided(SCALED, held(scaled(), 1200))).toBe('hold 899');
  });

  test('uses durable non-voters where the engine has them, one node at a time: of two at once one gets lost', () => {
    const engine = { name: 'openbao', version: '2.5.5' } as const;
    const report = { ...EMPTY, release: engine, version: engine.version };
    const observed = plus(
      running(OLD, { release: engine, version: '2.5.5' }),
      node('d-1', report),
      node('e-1', report),
    );
    const wanted = desired([...OLD, 'd-1', 'e-1'], { engine });
    expect(decided(wanted, observed)).toBe('release');
    expect(decided(wanted, held(observed, 1))).toBe('join d-1 nonVoter');
  });

  test('waits in a rollout until the leader has led for long enough to hold joiners back; a repair does not', () => {
    const young = (observed: Observed): Observed =>
      observed.cluster === null
        ? observed
        : { ...observed, cluster: { ...observed.cluster, activeSince: NOW - 3_000 } };
    const rollout = plus(young(running(OLD)), node('a-2', EMPTY), node('b-2', EMPTY), node('c-2', EMPTY));
    const record = { ...rollout.opState, snapshotFor: 'vault@1.21.1 a-2,b-2,c-2' };
    expect(decided(desired(['a-2', 'b-2', 'c-2']), { ...rollout, opState: record })).toBe('wait leader-age a-1');
    expect(decided(SCALED, young(scaled()))).toBe('hold 2');
  });

  test('never happens with data of an earlier membership: the node is wiped first', () => {
    const leftover = withReport(scaled(), 'd-1', { hasData: true, initialized: true, removed: true, healthCode: 530 });
    expect(decided(SCALED, leftover)).toBe('reset d-1');
  });

  test('never wipes data that this cluster knows nothing of', () => {
    const foreign = withReport(scaled(), 'd-1', { hasData: true, initialized: true, healthCode: 503 });
    expect(decided(SCALED, foreign)).toBe('held QRT-FOREIGN-DATA');
  });

  test('lets each node join as soon as it is ready if nothing is replaced', () => {
    expect(decided(SCALED, held(withNode(scaled(), 'e-1', { report: null })))).toBe('join d-1');
  });

  test('waits in a rollout until all are ready, so that the risk window is short', () => {
    const rollout = plus(running(OLD), node('a-2', EMPTY), node('b-2', EMPTY), node('c-2', null));
    const record = { ...rollout.opState, snapshotFor: 'vault@1.21.1 a-2,b-2,c-2' };
    expect(decided(desired(['a-2', 'b-2', 'c-2']), held({ ...rollout, opState: record }))).toBe('wait agent c-2');
  });
});
