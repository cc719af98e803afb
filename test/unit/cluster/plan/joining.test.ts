import { describe, expect, test } from 'vitest';
import type { InPlaceRecord, JoiningRecord, Observed } from '../../../../src/cluster/model/index.js';
import { mayStop } from '../../../../src/cluster/plan/index.js';
import { decided, desired, EMPTY, fresh, withNode, withReport } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const JOINING: JoiningRecord = {
  by: 'me@here',
  since: '2026-12-21T20:00:00.000Z',
  address: 'https://vault.example.com:8200',
  ca: 'their authority',
  clusterId: 'theirs',
  members: [{ id: 'vault-1', address: '10.0.0.1:8201' }],
  stabilization: '10s',
  messages: [],
};

/** Machines that are configured and empty, of which none has joined yet. */
function waiting(joining: JoiningRecord | null): Observed {
  const observed = IDS.reduce((each, id) => withNode(each, id, { configuration: 'current' }), fresh(IDS));
  return { ...observed, opState: { ...observed.opState, joining } };
}

describe('while machines join a cluster that Quorate did not create', () => {
  test('no second cluster is bootstrapped on them, whether they still wait for one or not', () => {
    expect(decided(desired(IDS), waiting(null))).toBe('initialize a-1');
    expect(decided(desired(IDS), waiting(JOINING))).toBe('refused QRT-JOINING');
    expect(decided(desired(IDS, { standby: true }), waiting(JOINING))).toBe('refused QRT-JOINING');
  });

  test('none of them is stopped, not even to destroy the environment: it may be a voter there', () => {
    const verdict = (observed: Observed) => {
      const found = mayStop('a-1', observed, 400);
      return found.may ? 'may' : found.problem.code;
    };
    const joining = withReport(waiting(JOINING), 'a-1', { ...EMPTY, hasData: true });
    expect(verdict(waiting(null))).toBe('may');
    expect(verdict(joining)).toBe('QRT-JOINING');
    expect(verdict({ ...joining, opState: { ...joining.opState, dissolved: true } })).toBe('QRT-JOINING');
    expect(verdict(withNode(joining, 'a-1', { machine: 'gone', report: null }))).toBe('may');
  });
});

test('no cluster is bootstrapped alongside an old installation, which would lose its port', () => {
  const empty = waiting(null);
  const observed = { ...empty, opState: { ...empty.opState, inPlace: {} as InPlaceRecord } };
  expect(decided(desired(IDS), observed)).toBe('refused QRT-JOINING');
  expect(decided(desired(IDS, { standby: true }), observed)).toBe('nothing');
  expect(mayStop('a-1', observed, 400).may).toBe(true);
});
