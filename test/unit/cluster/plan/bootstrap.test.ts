import { describe, expect, test } from 'vitest';
import { NO_NODE_RECORD, type Observed } from '../../../../src/cluster/model/index.js';
import { decided, desired, EMPTY, fresh, NOW, node, plus, running, withNode, withReport } from '../builders.js';

const IDS = ['a-1', 'b-1', 'c-1'];
const WANTED = desired(IDS);

/** Every node configured, none initialized. */
function configured(): Observed {
  return IDS.reduce((observed, id) => withNode(observed, id, { configuration: 'current' }), fresh(IDS));
}

/** Custody knows of an initialization of `a-1`. */
function asked(state: 'intent' | 'reply', init: 'none' | 'asked' | 'replied', initialized: boolean): Observed {
  const report = { init, initialized, hasData: initialized };
  return { ...withReport(configured(), 'a-1', report), custody: { state, node: 'a-1' } };
}

describe('bootstrapping a cluster', () => {
  test('every node is configured before one is initialized', () => {
    expect(decided(WANTED, fresh(IDS))).toBe('configure a-1, configure b-1, configure c-1');
  });

  test('exactly one node is initialized: the lowest slot', () => {
    expect(decided(WANTED, configured())).toBe('initialize a-1');
  });

  test('nothing is initialized while a node does not answer: it could be initialized already', () => {
    const silent = withNode(configured(), 'c-1', { report: null });
    expect(decided(WANTED, silent)).toBe('wait agent c-1');
    const waiting = { key: 'agent c-1', since: NOW - 61_000 };
    expect(decided(WANTED, { ...silent, opState: { ...silent.opState, waiting } })).toBe('held QRT-NODE-UNREACHABLE');
  });

  test('a node with data for which custody has no keys is refused', () => {
    const used = withReport(configured(), 'b-1', { hasData: true, initialized: true, sealed: true });
    expect(decided(WANTED, used)).toBe('refused QRT-FOREIGN-DATA');
  });

  test('after a crash the node of the recorded intent is initialized, not the lowest slot', () => {
    const intent: Observed = { ...configured(), custody: { state: 'intent', node: 'b-1' } };
    expect(decided(WANTED, intent)).toBe('initialize b-1');
  });

  test('a reply that is still on the node is fetched', () => {
    expect(decided(WANTED, asked('intent', 'replied', true))).toBe('initialize a-1');
  });

  test('a node that was asked and never initialized may be asked again', () => {
    expect(decided(WANTED, asked('intent', 'asked', false))).toBe('initialize a-1');
  });

  test('nothing is initialized again if the reply of an initialized node was never kept', () => {
    expect(decided(WANTED, asked('intent', 'asked', true))).toBe('refused QRT-INIT-LOST');
  });

  test('if the machine of the intent is gone, another node is initialized, but only while no other has data', () => {
    const gone = withNode(asked('intent', 'none', false), 'a-1', { machine: 'gone', report: null });
    const others = desired(['b-1', 'c-1', 'd-1']);
    const observed = plus(gone, node('d-1', EMPTY));
    expect(decided(others, observed)).toBe('initialize b-1');
    expect(decided(others, withReport(observed, 'c-1', { hasData: true, initialized: true }))).toMatch(/^refused QRT-/);
  });

  test('keys in custody are never overwritten because all nodes are empty', () => {
    const keys: Observed = { ...configured(), custody: { state: 'archived', clusterId: 'an-older-one' } };
    expect(decided(WANTED, keys)).toBe('refused QRT-KEYS-WITHOUT-CLUSTER');
    expect(decided(WANTED, asked('reply', 'none', false))).toBe('refused QRT-KEYS-WITHOUT-CLUSTER');
  });

  test('the initialized node is opened, its keys confirmed, and the cluster secured while the others join', () => {
    const replied = withReport(asked('reply', 'replied', true), 'a-1', { shares: 1 });
    expect(decided(WANTED, replied)).toBe('open a-1');
    const led = leading(replied);
    expect(decided(WANTED, led)).toMatch(/^confirm-keys/);
    const confirmed: Observed = { ...led, custody: { state: 'confirmed', clusterId: 'the-cluster' } };
    expect(decided(WANTED, confirmed)).toBe('secure a-1, join b-1, join c-1');
  });

  test('a joiner is not restarted before its first log: that would brick it', () => {
    const joined = withReport(bootstrapped(), 'b-1', {
      ...EMPTY,
      initialized: true,
      hasData: true,
      shares: 0,
      healthCode: 503,
    });
    expect(decided(WANTED, joined)).toBe('wait first-log b-1');
    expect(decided(WANTED, withReport(joined, 'b-1', { shares: 1 }))).toBe('open b-1');
  });

  test('a joiner that became the leader while it was closed is opened, with clients once the others are in sync', () => {
    const closed = withReport(leading(running(IDS)), 'a-1', { listener: 'closed' });
    expect(decided(WANTED, closed)).toBe('open a-1');
    const alone = withNode(closed, 'c-1', { report: null });
    expect(decided(WANTED, alone)).toBe('wait live c-1');
    expect(decided(WANTED, { ...alone, opState: { ...alone.opState, established: null } })).toBe('open a-1');
    const waiting = { key: 'live c-1', since: NOW - 61_000 };
    expect(decided(WANTED, { ...alone, opState: { ...alone.opState, waiting } })).toBe('open a-1');
  });

  test('a joiner has time to load its first log, and more where the last snapshot took longer', () => {
    const loading = { ...EMPTY, initialized: true, hasData: true, shares: 0, healthCode: 503 };
    const joined = withReport(bootstrapped(), 'b-1', loading);
    const late = (since: number, snapshotTime: number | null): Observed => {
      const waiting = { key: 'first-log b-1', since };
      return withReport({ ...joined, opState: { ...joined.opState, waiting } }, 'a-1', { snapshotTime });
    };
    expect(decided(WANTED, late(NOW - 119_000, null))).toBe('wait first-log b-1');
    expect(decided(WANTED, late(NOW - 121_000, null))).toBe('held QRT-NODE-SEALED');
    expect(decided(WANTED, late(NOW - 121_000, 60_000))).toBe('wait first-log b-1');
    expect(decided(WANTED, late(NOW - 421_000, 60_000))).toBe('held QRT-NODE-SEALED');
  });

  test('a joiner that was restarted before its first log is wiped, then removed', () => {
    const joined = withReport(bootstrapped(), 'b-1', {
      ...EMPTY,
      initialized: true,
      hasData: true,
      shares: 0,
      restarted: true,
      healthCode: 503,
    });
    const record = joined.opState.nodes['b-1'];
    if (record === undefined) throw new Error('no facts of b-1');
    const nodes = { ...joined.opState.nodes, 'b-1': { ...record, memberSince: NOW - 16_000 } };
    expect(decided(WANTED, { ...joined, opState: { ...joined.opState, nodes } })).toBe('reset b-1 member');
  });

  test('the first nodes have to be in sync only for a moment, because there is no data to load', () => {
    const since = (inSyncSince: number): Observed => {
      const observed = running(IDS, { admitted: false });
      const recent = { ...NO_NODE_RECORD, memberSince: NOW - 1_000, inSyncSince };
      const nodes = Object.fromEntries(IDS.map((id) => [id, recent]));
      return { ...observed, opState: { ...observed.opState, established: null, nodes } };
    };
    expect(decided(WANTED, since(NOW - 100))).toBe('wait stabilization a-1 b-1 c-1');
    expect(decided(WANTED, since(NOW - 300))).toBe('prove a-1, prove b-1, prove c-1');
  });

  test.each([0, 2, 4, 6, 9])('%i nodes are refused', (count) => {
    const ids = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'i'].slice(0, count).map((slot) => `${slot}-1`);
    expect(decided(desired(ids), fresh(ids))).toBe('refused QRT-NODE-COUNT');
  });
});

/** The same observation once `a-1` leads and nobody can read the membership yet. */
function leading(observed: Observed): Observed {
  const { cluster } = running(IDS);
  if (cluster === null) throw new Error('a running cluster has a leader');
  const open = withReport(observed, 'a-1', {
    listener: 'public',
    sealed: false,
    healthCode: 200,
    clusterId: 'the-cluster',
  });
  return { ...open, cluster: { ...cluster, membership: null } };
}

/** Three members of which `b-1` has no vote yet, in a plan that never converged. */
function bootstrapped(): Observed {
  const observed = running(IDS);
  const recent = Object.fromEntries(IDS.map((id) => [id, { ...NO_NODE_RECORD, memberSince: NOW - 1_000 }]));
  const { cluster } = observed;
  if (cluster === null || cluster.membership === null) throw new Error('a running cluster has a membership');
  const servers = cluster.membership.servers.map((server) => ({
    ...server,
    voter: server.id !== 'b-1',
    healthy: null,
  }));
  const opState = { ...observed.opState, established: null, nodes: recent };
  return { ...observed, opState, cluster: { ...cluster, membership: { ...cluster.membership, servers } } };
}
