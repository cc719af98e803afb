import { describe, expect, test } from 'vitest';
import {
  NO_NODE_RECORD,
  type NodeRecord,
  type NodeReport,
  type Observed,
} from '../../../../src/cluster/model/index.js';
import { waitKey } from '../../../../src/cluster/plan/decision.js';
import { noteObservation, plan } from '../../../../src/cluster/plan/index.js';
import { engineCapabilities } from '../../../../src/engine/index.js';
import {
  decided,
  desired,
  NOW,
  node,
  plus,
  running,
  SLOW,
  STANDBY,
  withMembership,
  withNode,
  withReport,
  withServers,
} from '../builders.js';

const OLD = ['a-1', 'b-1', 'c-1'];
const NEW = ['a-2', 'b-2', 'c-2'];
const OLD_IMAGE = { version: '1.19.0', release: { name: 'vault', version: '1.19.0' } } as const;
const WANTED = desired(NEW);
const KEY = `vault@1.21.1 ${NEW.join()}`;
const PROVEN: Partial<NodeRecord> = { writeProvenAt: NOW - 100 };

/** New nodes have joined and are held back. They are open, and have been in sync for five seconds. */
function joined(record: Partial<NodeRecord> = {}, report: Partial<NodeReport> = {}, hold = 60): Observed {
  const news = NEW.map((id) => node(id, { ...STANDBY, admitted: false, ...report }, { target: 'unhealthy' }));
  const observed = withServers(plus(running(OLD, OLD_IMAGE), ...news), (servers) => [
    ...servers,
    ...NEW.map((id) => ({ id, address: `${id}.test`, voter: false, healthy: true })),
  ]);
  const recent = {
    ...NO_NODE_RECORD,
    joinAskedAt: NOW - 6_000,
    memberSince: NOW - 6_000,
    inSyncSince: NOW - 5_000,
    ...record,
  };
  const nodes = { ...observed.opState.nodes, ...Object.fromEntries(NEW.map((id) => [id, recent])) };
  return {
    ...withMembership(observed, { autopilot: { ...autopilotOf(observed), serverStabilizationTime: hold } }),
    opState: {
      ...observed.opState,
      nodes,
      snapshotFor: KEY,
      triedFor: KEY,
      noReturnIntent: '1.21.1',
      hold: { leader: 'a-1', seconds: hold },
    },
  };
}

function autopilotOf(observed: Observed) {
  const autopilot = observed.cluster?.membership?.autopilot;
  if (autopilot === undefined) throw new Error('no membership');
  return autopilot;
}

describe('a new node is trusted (law 5)', () => {
  test('only after it has been in sync for the whole stabilization time', () => {
    expect(decided(WANTED, joined({ inSyncSince: NOW - 200 }))).toBe('wait stabilization a-2 b-2 c-2');
    expect(decided(WANTED, joined({ inSyncSince: null }, { appliedIndex: 100 }))).toBe('wait sync a-2 b-2 c-2');
  });

  test('only after a write through it', () => {
    expect(decided(WANTED, joined())).toBe('prove a-2, prove b-2, prove c-2');
  });

  test('and then takes traffic before it votes', () => {
    expect(decided(WANTED, joined(PROVEN))).toBe('admit a-2, admit b-2, admit c-2');
    const admitted = joined(PROVEN, { admitted: true });
    expect(decided(WANTED, admitted)).toBe('wait healthy-target a-2 b-2 c-2');
    const healthy = NEW.reduce((observed, id) => withNode(observed, id, { target: 'healthy' }), admitted);
    expect(decided({ ...WANTED, hook: true }, healthy)).toBe('hook');
    expect(decided(WANTED, healthy)).toBe('release');
  });

  test("and has as long for the load balancer's health check as its registration may take", () => {
    const admitted = joined(PROVEN, { admitted: true });
    const waited = (ms: number, registration: number) => {
      const waiting = { key: waitKey('healthy-target', NEW), since: NOW - ms };
      const balancerDelays = { registration, withdrawal: 0 };
      return decided(WANTED, { ...admitted, balancerDelays, opState: { ...admitted.opState, waiting } });
    };
    expect([waited(61_000, 0), waited(300_000, 360_000), waited(421_000, 360_000)]).toEqual([
      'roll-back a-2 b-2 c-2',
      'wait healthy-target a-2 b-2 c-2',
      'roll-back a-2 b-2 c-2',
    ]);
  });

  test.each<readonly [string, Partial<NodeRecord>, Partial<NodeReport>]>([
    ['it answers 307', { gateFailure: 'it answers 307' }, {}],
    ['it runs another version', {}, { version: '1.20.0' }],
    ['it has another seal', {}, { sealType: 'awskms' }],
    ['it belongs to another cluster', {}, { clusterId: 'its-own' }],
    ['it lags for ever', { memberSince: NOW - 121_000, inSyncSince: null }, { appliedIndex: 100 }],
    [
      'it came nearer for a while and then stopped',
      { memberSince: NOW - 500_000, nearest: { lag: 900, at: NOW - 121_000 }, inSyncSince: null },
      { appliedIndex: 100 },
    ],
  ])('never if %s: all new nodes leave again', (_, record, report) => {
    expect(decided(WANTED, joined(record, report))).toBe('roll-back a-2 b-2 c-2');
  });
});

describe('a new node that a slow deploy verified late', () => {
  const verified = (ago: number) =>
    NEW.reduce(
      (observed, id) => withNode(observed, id, { target: 'healthy' }),
      joined({ memberSince: NOW - 200_000, writeProvenAt: NOW - ago }, { admitted: true }, 600),
    );

  test('gets its vote', () => {
    expect(decided(WANTED, verified(90_000))).toBe('release');
  });

  test('is still removed if it does not get one in time', () => {
    expect(decided(WANTED, verified(121_000))).toBe('roll-back a-2 b-2 c-2');
    expect(plan(WANTED, verified(121_000), engineCapabilities(WANTED.engine), NOW).steps[0]?.reason).toContain(
      'it has no vote yet',
    );
  });
});

describe('a new node that has much to load', () => {
  const behind = (nearest: NodeRecord['nearest']) =>
    joined({ memberSince: NOW - 200_000, inSyncSince: null, nearest }, { appliedIndex: 100 }, 600);
  const nearestOf = (observed: Observed) => noteObservation(observed, NOW).nodes['a-2']?.nearest;

  test('has time for as long as it comes nearer to the leader', () => {
    expect(decided(WANTED, behind({ lag: 400, at: NOW - 60_000 }))).toBe('wait sync a-2 b-2 c-2');
  });

  test('has to catch up by a tenth to count as nearer, so that one that lags for ever does not', () => {
    const before = { lag: 444, at: NOW - 60_000 };
    expect(nearestOf(behind(before))).toEqual(before);
    expect(nearestOf(behind({ ...before, lag: 445 }))).toEqual({ lag: 400, at: NOW });
    expect(nearestOf(behind(null))).toEqual({ lag: 400, at: NOW });
  });
});

describe('roll-back', () => {
  const rollback = { by: 'gate', reason: 'a-2: it answers 307', nodes: NEW } as const;
  const decidedBack = joined({ gateFailure: 'it answers 307' });
  const back: Observed = { ...decidedBack, opState: { ...decidedBack.opState, rollback } };

  test('takes the new nodes out one by one', () => {
    expect(decided(WANTED, back)).toBe('remove a-2');
  });

  test('ends held, so that Terraform keeps the old machines', () => {
    const out = withServers(back, (servers) => servers.filter(({ id }) => OLD.includes(id)));
    const settled = withMembership(out, { autopilot: WANTED.autopilot });
    expect(decided(WANTED, settled)).toBe('held QRT-ROLLED-BACK');
  });

  test('is dropped once other machines are desired', () => {
    const third = desired(['a-3', 'b-3', 'c-3']);
    const machines = ['a-3', 'b-3', 'c-3'].map((id) => node(id, null));
    const record = { ...back.opState, snapshotFor: 'vault@1.21.1 a-3,b-3,c-3', triedFor: 'vault@1.21.1 a-3,b-3,c-3' };
    expect(decided(third, plus({ ...back, opState: record }, ...machines))).toBe('remove a-2');
  });

  test('is impossible once a node of the new version has led: the plan is held', () => {
    const led = withMembership(joined({ gateFailure: 'it answers 307' }), { versionHistory: ['1.19.0', '1.21.1'] });
    expect(decided(WANTED, led)).toBe('held QRT-GATE-FAILED');
  });

  test('is possible whichever node has led, as long as the version stays the same', () => {
    const same = joined({ gateFailure: 'it answers 307' });
    const nodes = same.nodes.map((each) =>
      each.report === null ? each : { ...each, report: { ...each.report, version: '1.21.1' } },
    );
    const observed = withMembership({ ...same, nodes }, { versionHistory: ['1.21.1'] });
    expect(decided(WANTED, observed)).toBe('roll-back a-2 b-2 c-2');
  });

  test('is impossible when the old nodes alone are too few', () => {
    const lost = withNode(joined({ gateFailure: 'it answers 307' }), 'c-1', { machine: 'gone', report: null });
    expect(decided(WANTED, lost)).toBe('held QRT-GATE-FAILED');
  });
});

describe('the intent to let a new version lead', () => {
  test('is recorded before a node of it can vote', () => {
    const healthy = NEW.reduce(
      (observed, id) => withNode(observed, id, { target: 'healthy' }),
      joined(PROVEN, { admitted: true }),
    );
    expect(decided(WANTED, { ...healthy, opState: { ...healthy.opState, noReturnIntent: null } })).toBe(
      'intend 1.21.1',
    );
  });
});

describe('the hold of nodes that are not verified', () => {
  test.for([
    ['took themselves for removed', { sealed: true, removed: true, healthCode: 530 }],
    ['have no data', { hasData: false, initialized: false, healthCode: 501 }],
  ] as const)('is renewed before joiners that %s are wiped: they must not get a vote meanwhile', ([, report]) => {
    const next = (memberMs: number) => {
      const observed = joined({ memberSince: NOW - memberMs, inSyncSince: null }, report, 48);
      return decided(WANTED, {
        ...observed,
        cluster: observed.cluster && { ...observed.cluster, activeSince: NOW - 300_000 },
      });
    };
    expect(next(5_000)).toMatch(/^reset a-2/);
    expect(next(33_000)).toBe('hold 299');
  });

  test.for([4, 20, 60])('never runs out, if they joined a leader of %i s', (leaderAge) => {
    let hold = leaderAge - 1;
    let renewals = 0;
    for (let member = 0; member < 200; member += 1) {
      expect(hold, `after ${member} s`).toBeGreaterThan(member);
      // They keep coming nearer to the leader, so their gate stays open.
      const record = { memberSince: NOW - member * 1000, inSyncSince: null, nearest: { lag: 900, at: NOW } };
      const observed = joined(record, { appliedIndex: 100 }, hold);
      const cluster = observed.cluster && { ...observed.cluster, activeSince: NOW - (leaderAge + member) * 1000 };
      const [step, seconds] = decided(WANTED, { ...observed, cluster }).split(' ');
      if (step !== 'hold') continue;
      hold = Number(seconds);
      renewals += 1;
    }
    expect(renewals).toBeLessThanOrEqual(200 / ((leaderAge - 1) / 2));
  });
});

test.for([
  [{ memberSince: NOW - 3_600_000 }, /did not pass verification within \d+ s: its engine does not respond/],
  [{ silentSince: NOW - 31_000 }, /its engine is running and has been silent for 30 s/],
] as const)('an engine that stalls is rolled back with the limit that expired: %o', ([record, reason]) => {
  const observed = joined(
    { inSyncSince: null, ...record },
    { healthCode: null, sealed: null, appliedIndex: null },
    3_600,
  );
  const planned = plan(WANTED, observed, engineCapabilities(WANTED.engine), NOW);
  expect(planned.steps[0]?.reason).toMatch(reason);
});

test('a new engine of a slow cluster may be silent for longer', () => {
  const silent = (ms: number) =>
    joined({ inSyncSince: null, silentSince: NOW - ms }, { healthCode: null, sealed: null, appliedIndex: null }, 3_600);
  expect(decided(desired(NEW, SLOW), silent(89_000))).toMatch(/^wait /);
  expect(decided(desired(NEW, SLOW), silent(91_000))).toMatch(/^roll/);
});

test.for([121_000, 100_000])(
  'a rollback names only the faulty joiner, a member for %i ms, and not those that waited',
  (ms) => {
    const late = withReport(joined({ memberSince: NOW - 121_000 }, {}, 600), 'b-2', { sealed: true, healthCode: 503 });
    const nodes = { ...late.opState.nodes, 'b-2': { ...NO_NODE_RECORD, memberSince: NOW - ms } };
    const [first] = plan(
      WANTED,
      { ...late, opState: { ...late.opState, nodes } },
      engineCapabilities(WANTED.engine),
      NOW,
    ).steps;
    expect(first?.reason).toMatch(/^the new nodes are rejected: b-2: [^;]*it is sealed$/);
  },
);

describe('a slow cluster waits longer', () => {
  const asked = { joinAskedAt: NOW - 20_000, inSyncSince: null };
  const unhealthy = withServers(running(NEW), (all) => all.map((one) => ({ ...one, healthy: one.id !== 'c-2' })));
  const waiting = { key: 'live c-2', since: NOW - 20_000 };

  test.for([
    ['for a join to show', withServers(joined(asked, {}, 600), (all) => all.filter(({ voter }) => voter))],
    ['for the first log entry', joined(asked, { restarted: true, sealed: true, shares: 0 }, 600)],
    ['for a member to replicate', { ...unhealthy, opState: { ...unhealthy.opState, waiting } }],
  ] as const)('%s', ([, observed]) => {
    expect(decided(WANTED, observed)).toMatch(/^(reset|wake) /);
    expect(decided(desired(NEW, SLOW), observed)).toMatch(/^wait /);
  });
});
