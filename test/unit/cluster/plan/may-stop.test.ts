import { describe, expect, test } from 'vitest';
import { NO_NODE_RECORD, type NodeRecord, type Observed } from '../../../../src/cluster/model/index.js';
import { mayStop, noteAfterStep, noteBeforeStep, noteObservation } from '../../../../src/cluster/plan/index.js';
import { fresh, NOW, node, plus, running, withServers } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const CONFIRMATION = 400;

function verdict(observed: Observed, id = 'd-1'): string {
  const found = mayStop(id, observed, CONFIRMATION);
  return found.may ? 'may' : found.problem.code;
}

function removed(change: Partial<NodeRecord>): Observed {
  const observed = plus(running(IDS), node('d-1'));
  return {
    ...observed,
    opState: { ...observed.opState, nodes: { ...observed.opState.nodes, 'd-1': { ...NO_NODE_RECORD, ...change } } },
  };
}

describe('a machine is stopped for good', () => {
  test('never while it is a member', () => {
    expect(verdict(running([...IDS, 'd-1']))).toBe('QRT-STILL-MEMBER');
  });

  test('only after two readings of the active node’s configuration, far enough apart', () => {
    expect(verdict(removed({ absentSince: NOW, absentSeenAt: NOW }))).toBe('QRT-REMOVAL-UNCONFIRMED');
    expect(verdict(removed({ absentSince: NOW - 399, absentSeenAt: NOW }))).toBe('QRT-REMOVAL-UNCONFIRMED');
    expect(verdict(removed({ absentSince: NOW - 400, absentSeenAt: NOW }))).toBe('may');
  });

  test('never while the membership cannot be read', () => {
    expect(verdict({ ...removed({ absentSince: 0, absentSeenAt: NOW }), cluster: null })).toBe(
      'QRT-MEMBERSHIP-UNREADABLE',
    );
  });

  test('at any time before there is a cluster, after it was destroyed, and if the machine is gone anyway', () => {
    expect(verdict(fresh(['d-1']))).toBe('may');
    const observed = running([...IDS, 'd-1']);
    expect(verdict({ ...observed, opState: { ...observed.opState, dissolved: true } })).toBe('may');
    expect(verdict(plus(running(IDS), node('d-1', null, { machine: 'gone' })))).toBe('may');
  });
});

describe('the two readings that confirm a removal', () => {
  const present = running([...IDS, 'd-1']);
  const absent = withServers(present, (servers) => servers.filter(({ id }) => id !== 'd-1'));

  test('start again if the node is seen as a member: autopilot brought it back', () => {
    const once = noteObservation(absent, NOW);
    const back = noteObservation({ ...present, opState: once }, NOW + 300);
    const twice = noteObservation({ ...absent, opState: back }, NOW + 600);
    expect(verdict({ ...absent, opState: twice })).toBe('QRT-REMOVAL-UNCONFIRMED');
    const later = noteObservation({ ...absent, opState: twice }, NOW + 1_000);
    expect(verdict({ ...absent, opState: later })).toBe('may');
  });

  test('count only after the removal, and only after the last join', () => {
    const long = noteObservation({ ...absent, opState: noteObservation(absent, NOW) }, NOW + 1_000);
    const asked = noteBeforeStep(long, { type: 'join', node: 'd-1', leader: 'a-1', nonVoter: false }, NOW + 1_100);
    expect(verdict({ ...absent, opState: asked })).toBe('QRT-REMOVAL-UNCONFIRMED');
    const again = noteBeforeStep(long, { type: 'remove', node: 'd-1' }, NOW + 1_100);
    expect(verdict({ ...absent, opState: again })).toBe('QRT-REMOVAL-UNCONFIRMED');
  });

  test('do not count while two nodes say that they lead', () => {
    const nodes = absent.nodes.map((each) =>
      each.id === 'b-1' && each.report !== null ? { ...each, report: { ...each.report, healthCode: 200 } } : each,
    );
    expect(noteObservation({ ...absent, nodes }, NOW)).toBe(absent.opState);
  });
});

describe('the records that steps leave behind', () => {
  test('have no proof of a node that was wiped', () => {
    const proven = noteAfterStep(running(IDS).opState, { type: 'prove', node: 'b-1' }, { ok: true }, NOW);
    expect(proven.nodes['b-1']?.writeProvenAt).toBe(NOW);
    const wiped = noteBeforeStep(proven, { type: 'reset', node: 'b-1', member: false }, NOW + 1);
    expect(wiped.nodes['b-1']?.writeProvenAt).toBeNull();
  });

  test('have a finding about a node, but not a failure', () => {
    const { opState } = running(IDS);
    const step = { type: 'prove', node: 'b-1' } as const;
    expect(noteAfterStep(opState, step, { ok: false, finding: null }, NOW)).toBe(opState);
    const turned = noteAfterStep(opState, step, { ok: false, finding: 'it answers 307' }, NOW);
    expect(turned.nodes['b-1']?.gateFailure).toBe('it answers 307');
  });

  test('have a leadership move before it is requested, because its reply can be lost', () => {
    expect(noteBeforeStep(running(IDS).opState, { type: 'step-down', node: 'a-1' }, NOW).lastLeadershipMoveAt).toBe(
      NOW,
    );
  });
});
