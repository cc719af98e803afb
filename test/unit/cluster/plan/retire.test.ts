import { describe, expect, test } from 'vitest';
import { NO_NODE_RECORD, type NodeRecord, type Observed } from '../../../../src/cluster/model/index.js';
import {
  decided,
  desired,
  NOW,
  node,
  plus,
  running,
  withMembership,
  withNode,
  withReport,
  withServers,
} from '../builders.js';

const FIVE = ['a-1', 'b-1', 'c-1', 'd-1', 'e-1'];
const THREE = desired(['a-1', 'b-1', 'c-1']);
const DRAINED = { target: 'drained' } as const;

function withOpState(observed: Observed, id: string, change: Partial<NodeRecord>): Observed {
  const before = observed.opState.nodes[id] ?? NO_NODE_RECORD;
  return {
    ...observed,
    opState: { ...observed.opState, nodes: { ...observed.opState.nodes, [id]: { ...before, ...change } } },
  };
}

function withdrawn(ids: readonly string[], observed: Observed): Observed {
  return ids.reduce(
    (observed, id) =>
      withNode(withOpState(withReport(observed, id, { admitted: false }), id, { withdrawnAt: NOW - 500 }), id, DRAINED),
    observed,
  );
}

describe('scaling down', () => {
  test('first takes traffic from the nodes that are no longer desired', () => {
    expect(decided(THREE, running(FIVE))).toBe('withdraw d-1, withdraw e-1');
  });

  test('lets connections end by themselves, but not for ever', () => {
    const draining = withNode(withdrawn(['d-1', 'e-1'], running(FIVE)), 'd-1', { target: 'draining' });
    expect(decided(THREE, draining)).toBe('wait drained d-1');
    expect(decided(THREE, withOpState(draining, 'd-1', { withdrawnAt: NOW - 31_000 }))).toBe('remove d-1');
  });

  test('waits longer behind a load balancer that stops sending clients late', () => {
    const draining = withNode(withdrawn(['d-1', 'e-1'], running(FIVE)), 'd-1', { target: 'unhealthy' });
    const waited = (ms: number) => ({
      ...withOpState(draining, 'd-1', { withdrawnAt: NOW - ms }),
      balancerDelays: { registration: 0, withdrawal: 40_000 },
    });
    expect([69_000, 71_000].map((ms) => decided(THREE, waited(ms)))).toEqual(['wait drained d-1', 'remove d-1']);
  });

  test('removes one at a time, and reads each removal back twice before the next', () => {
    const one = withServers(withdrawn(['d-1', 'e-1'], running(FIVE)), (servers) =>
      servers.filter(({ id }) => id !== 'd-1'),
    );
    const asked = withOpState(one, 'd-1', { removeAskedAt: NOW - 100, absentSince: NOW - 50, absentSeenAt: NOW });
    expect(decided(THREE, asked)).toBe('wait removal-confirmed d-1');
    expect(decided(THREE, withOpState(asked, 'd-1', { absentSince: NOW - 400 }))).toBe('remove e-1');
  });

  test('keeps the former leader while clients that were redirected to it may repeat their requests there', () => {
    const observed = withdrawn(['d-1', 'e-1'], running(FIVE));
    const moved = (ago: number) => ({ ...observed, opState: { ...observed.opState, lastLeadershipMoveAt: NOW - ago } });
    expect(decided(THREE, moved(4_900))).toBe('wait leadership-spacing d-1');
    expect(decided(THREE, moved(5_000))).toBe('remove d-1');
    const misjudged = withServers(moved(4_900), (servers) =>
      servers.map((server) => (server.id === 'd-1' ? { ...server, healthy: false } : server)),
    );
    expect(decided(THREE, misjudged)).toBe('wait leadership-spacing d-1');
    const sealed = withReport(misjudged, 'd-1', { sealed: true, healthCode: 503 });
    expect(decided(THREE, sealed)).toBe('remove d-1');
  });

  test('counts that time from the start of the next leader, however long ago the move was asked for', () => {
    const observed = withdrawn(['d-1', 'e-1'], running(FIVE));
    const leads = (ago: number) => ({
      ...observed,
      cluster: observed.cluster && { ...observed.cluster, activeSince: NOW - ago },
      opState: { ...observed.opState, lastLeadershipMoveAt: NOW - 30_000 },
    });
    expect(decided(THREE, leads(4_900))).toBe('wait leadership-spacing d-1');
    expect(decided(THREE, leads(5_000))).toBe('remove d-1');
    const ahead = leads(-3_600_000);
    const waiting = { key: 'leadership-spacing d-1', since: NOW - 5_000 };
    expect(decided(THREE, { ...ahead, opState: { ...ahead.opState, waiting } })).toBe('remove d-1');
  });

  test('keeps a former leader that could not forward until the clients who waited there are through', () => {
    const observed = withdrawn(['d-1', 'e-1'], running(FIVE));
    const held = (heldClientAgo: number, moved: number) =>
      withReport({ ...observed, opState: { ...observed.opState, lastLeadershipMoveAt: NOW - moved } }, 'd-1', {
        heldClientAgo,
      });
    expect(decided(THREE, held(4_900, 12_000))).toBe('wait leadership-spacing d-1');
    expect(decided(THREE, held(5_000, 12_000))).toBe('remove d-1');
    expect(decided(THREE, held(0, 35_000))).toBe('remove d-1');
  });

  test('keeps a former leader whose engine did not answer while it gave up leadership', () => {
    const observed = withdrawn(['d-1', 'e-1'], running(FIVE));
    const silent = withReport(observed, 'd-1', { sealed: null, healthCode: null, clusterId: null });
    const moved = (ago: number) => ({ ...silent, opState: { ...silent.opState, lastLeadershipMoveAt: NOW - ago } });
    expect(decided(THREE, moved(1_500))).toBe('wait leadership-spacing d-1');
    expect(decided(THREE, moved(5_000))).toBe('remove d-1');
  });

  test('removes again what autopilot brought back', () => {
    const back = withOpState(withdrawn(['d-1', 'e-1'], running(FIVE)), 'd-1', { removeAskedAt: NOW - 500 });
    expect(decided(THREE, back)).toBe('remove d-1');
  });

  test('never goes below three voters once there were three', () => {
    expect(decided(desired(['a-1']), running(['a-1', 'b-1', 'c-1']))).toBe('refused QRT-SCALE-DOWN');
  });

  test('waits until every wanted node is a live voter (law 3)', () => {
    const down = withNode(running(FIVE), 'b-1', { report: null, machine: 'unknown' });
    expect(decided(THREE, down)).toBe('wait live b-1');
    const waiting = { key: 'live b-1', since: NOW - 61_000 };
    expect(decided(THREE, { ...down, opState: { ...down.opState, waiting } })).toBe('held QRT-NODE-DOWN');
  });
});

describe('the leader', () => {
  const leaving = desired(['b-1', 'c-1', 'd-1']);
  const all = ['a-1', 'b-1', 'c-1', 'd-1'];

  test('leaves last, after one leadership move', () => {
    expect(decided(leaving, withdrawn(['a-1'], running(all)))).toBe('step-down a-1');
  });

  test('does not step down while another old voter could take over (law 6)', () => {
    expect(decided(desired(['c-1', 'd-1', 'e-1']), withdrawn(['a-1', 'b-1'], running(FIVE)))).toBe('remove b-1');
  });

  test('does not step down twice in ten seconds, because a node that stepped down sleeps', () => {
    const asked = withdrawn(['a-1'], running(all));
    const young =
      asked.cluster === null ? asked : { ...asked, cluster: { ...asked.cluster, activeSince: NOW - 9_000 } };
    expect(decided(leaving, young)).toBe('wait leadership-spacing a-1');
    const opState = { ...asked.opState, lastLeadershipMoveAt: NOW - 400 };
    expect(decided(leaving, { ...asked, opState })).toBe('wait new-leader a-1');
  });

  test('of Vault is removed without stepping down if OpenBao would need its vote', () => {
    const engine = { name: 'openbao', version: '2.7.2' } as const;
    const beside = (ids: string[]) => {
      const all = withdrawn(['a-1'], running(['a-1', ...ids], { release: engine, version: engine.version }));
      const observed = withReport(all, 'a-1', { release: { name: 'vault', version: '1.21.4' }, version: '1.21.4' });
      return decided(desired(ids, { engine }), observed);
    };
    expect(beside(['b-1'])).toBe('remove a-1 isLeader');
    expect(beside(['b-1', 'c-1', 'd-1'])).toBe('step-down a-1');
  });

  test('of OpenBao steps down only after every old vote is taken, its own included', () => {
    const engine = { name: 'openbao', version: '2.5.5' } as const;
    const report = { release: engine, version: '2.5.5' };
    const wanted = desired(['c-1', 'd-1', 'e-1'], { engine });
    const observed = withdrawn(['a-1', 'b-1'], running(FIVE, report));
    expect(decided(wanted, observed)).toBe('demote b-1');
    const demoted = withServers(observed, (servers) => servers.map((each) => ({ ...each, voter: each.id !== 'b-1' })));
    expect(decided(wanted, demoted)).toBe('demote a-1');
    expect(decided(wanted, withOpState(demoted, 'a-1', { demoteAskedAt: NOW - 100 }))).toBe('step-down a-1');
  });

  test('of OpenBao stays for redirected clients while the other old nodes leave', () => {
    const engine = { name: 'openbao', version: '2.5.5' } as const;
    const wanted = desired(['a-1', 'b-1', 'c-1'], { engine });
    const observed = withServers(
      withdrawn(['d-1', 'e-1'], running(FIVE, { release: engine, version: '2.5.5' })),
      (all) => all.map((each) => ({ ...each, voter: each.id < 'd-1' })),
    );
    const moved = (d: number, e: number) =>
      withOpState(
        withOpState({ ...observed, opState: { ...observed.opState, lastLeadershipMoveAt: NOW - 1_000 } }, 'd-1', {
          demoteAskedAt: d,
        }),
        'e-1',
        { demoteAskedAt: e },
      );
    expect(decided(wanted, moved(NOW - 1_100, NOW - 1_200))).toBe('remove e-1');
    expect(decided(wanted, moved(NOW - 1_200, NOW - 1_100))).toBe('remove d-1');
    // Demoted after the move: either may have led.
    expect(decided(wanted, moved(NOW - 200, NOW - 100))).toBe('wait leadership-spacing d-1');
  });
});

describe('a dead member', () => {
  const replaced = plus(running(['a-1', 'b-1', 'c-1', 'b-2']));
  const wanted = desired(['a-1', 'b-2', 'c-1']);

  test.each(['gone', 'stopped'] as const)('is removed when its machine is %s', (machine) => {
    expect(decided(wanted, withNode(replaced, 'b-1', { report: null, machine }))).toBe('remove b-1');
  });

  test.each(['running', 'unknown'] as const)(
    'is not removed while its machine is %s: unknown is not down',
    (machine) => {
      const silent = withNode(replaced, 'b-1', { report: null, machine });
      expect(decided(wanted, silent)).toBe('wait agent b-1');
      const waiting = { key: 'agent b-1', since: NOW - 61_000 };
      expect(decided(wanted, { ...silent, opState: { ...silent.opState, waiting } })).toBe('held QRT-NODE-UNKNOWN');
    },
  );

  test('is removed when the operator says by name that it is lost', () => {
    const silent = withNode(replaced, 'b-1', { report: null, machine: 'unknown' });
    expect(decided(wanted, { ...silent, opState: { ...silent.opState, declaredLost: ['b-1'] } })).toBe('remove b-1');
  });

  test('is not removed before its replacement votes', () => {
    const observed = withServers(replaced, (servers) => servers.map((each) => ({ ...each, voter: each.id !== 'b-2' })));
    const dead = withNode(observed, 'b-1', { report: null, machine: 'gone' });
    expect(decided(wanted, dead)).not.toContain('remove');
  });
});

describe('a machine that is in no Terraform state', () => {
  const orphaned = plus(running(['a-1', 'b-1', 'c-1']), node('b-0', null, { known: false }));

  test('is stopped once it is certain that it is no member', () => {
    const once = withOpState(orphaned, 'b-0', { absentSince: NOW - 100, absentSeenAt: NOW });
    expect(decided(THREE, once)).toBe('wait removal-confirmed b-0');
    expect(decided(THREE, withOpState(once, 'b-0', { absentSince: NOW - 400 }))).toBe('sweep b-0');
  });

  test('loses its traffic and its membership first if it is a member', () => {
    const member = withNode(running(['a-1', 'b-1', 'c-1', 'b-0']), 'b-0', { known: false });
    expect(decided(THREE, member)).toBe('withdraw b-0');
  });
});

test('a cluster at rest has nothing to do (law 11)', () => {
  expect(decided(THREE, running(['a-1', 'b-1', 'c-1']))).toBe('nothing');
});

test('the production settings of autopilot return at the end', () => {
  const observed = running(['a-1', 'b-1', 'c-1']);
  const released = withMembership(observed, { autopilot: { ...THREE.autopilot, serverStabilizationTime: 1 } });
  expect(decided(THREE, released)).toBe('settle');
});
