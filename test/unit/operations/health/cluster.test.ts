import { describe, expect, it } from 'vitest';
import { renderStatus } from '../../../../src/cli/render/status-text.js';
import { exitOf } from '../../../../src/cli/status.js';
import { NO_NODE_RECORD } from '../../../../src/cluster/model/index.js';
import { sealServer } from '../../../../src/operations/health/checks/seal.js';
import { type StatusReport, statusReport } from '../../../../src/schema/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { clusterOf, foundBy, statusFrom } from '../../../support/health.js';
import { running, withNode, withServers } from '../../cluster/builders.js';
import { observationOf } from '../../cluster/status/observation.js';

const [A, B, C] = THREE;
const BALANCER: StatusReport['load_balancer'] = {
  address: '127.64.205.100',
  failing_open: false,
  targets: THREE.map((id) => ({ id, state: 'healthy' })),
};

const report = (observed = observationOf(), balancer: StatusReport['load_balancer'] = BALANCER) =>
  statusFrom(clusterOf(observed, spec(THREE), balancer));
const codes = ({ problems }: StatusReport) => problems.map(({ code }) => code);
const stateOf = ({ nodes }: StatusReport, wanted: string) => nodes.find(({ id }) => id === wanted)?.state;

describe('the report of a healthy cluster', () => {
  it('is healthy, names its leader and says how many nodes may fail', async () => {
    expect(await report()).toMatchObject({
      healthy: true,
      problems: [],
      leader: A,
      voters: 3,
      quorum: 2,
      failure_tolerance: 1,
      cluster_id: 'the-cluster',
    });
  });

  it('has the version that the voters run, not that of a deploy that failed', async () => {
    const failed = spec(THREE, { engine: { name: 'vault', version: '1.20.0' } });
    for (const observed of [observationOf(), observationOf({}, { ...running(THREE), cluster: null })])
      expect(clusterOf(observed, failed).report.engine).toEqual({ name: 'vault', version: '1.21.1' });
  });

  it('has exactly the fields that others script against', async () => {
    const { checks, notes, ...fields } = await report();
    expect(statusReport.strict().parse(fields)).toEqual(fields);
  });

  it('tells how far a node is behind the leader, unless the node does not answer', async () => {
    const { nodes } = await report(observationOf({ [B]: { engine: { applied_index: 450 } }, [C]: { silent: true } }));
    expect(nodes.map(({ id, lag }) => [id, lag])).toEqual([
      [A, 0],
      [B, 50],
      [C, null],
    ]);
  });
});

describe('a node that is no member any more', () => {
  const without = withServers(running(THREE), (servers) => servers.filter(({ id }) => id !== C));
  const faults = [{ kind: 'log' as const, since: '2026-12-21T20:00:00.000Z', reason: 'it is behind' }];

  it('is called removed when it gets no log: no firewall is to blame', async () => {
    expect(codes(await report(observationOf({ [C]: { faults } }, without)))).toEqual(['QRT-REMOVED', 'QRT-TOLERANCE']);
  });

  it.each([
    ['QRT-DOWN', { machine: 'stopped', silent: true }],
    ['QRT-REMOVED', { faults }],
  ] as const)(
    'with %s is to be removed with --rebuild-state only if the last deploy does not have it',
    async (code, node) => {
      const observation = observationOf({ [C]: node }, without);
      const fix = async (ids: readonly string[]) =>
        (await statusFrom(clusterOf(observation, spec(ids), BALANCER))).problems.find(
          (problem) => problem.code === code,
        )?.fix;
      expect(await fix([A, B])).toMatch(`${C} remains`);
      expect(await fix([A, B])).toMatch('--rebuild-state');
      expect(await fix(THREE)).not.toMatch('--rebuild-state');
    },
  );

  it('is called removed when its engine was not asked', async () => {
    const opState = { ...without.opState, nodes: { [C]: { ...NO_NODE_RECORD, removeAskedAt: 1, absentSince: 2 } } };
    expect(
      stateOf(await report(observationOf({ [C]: { engine: { health_code: null } } }, { ...without, opState })), C),
    ).toBe('removed');
  });
});

it('says of machines in a foreign cluster only that they are, because who leads and votes there is not known', async () => {
  const current = observationOf();
  const joining = {
    by: 'me@here',
    since: '2026-12-21T20:00:00.000Z',
    address: 'https://vault.example.com:8200',
    ca: '',
    clusterId: 'theirs',
    members: [],
    stabilization: '10s',
    messages: [],
  };
  const observed = { ...current.observed, cluster: null, opState: { ...current.observed.opState, joining } };
  expect(codes(await report({ ...current, observed }))).toEqual(['QRT-JOINING']);
});

describe('a node', () => {
  it('is down only when its machine or engine has stopped, and then one fewer may fail', async () => {
    const observed = await report(observationOf({ [C]: { machine: 'stopped', silent: true } }));
    expect([stateOf(observed, C), observed.failure_tolerance, observed.healthy]).toEqual(['down', 0, false]);
    expect(codes(observed)).toEqual(['QRT-DOWN', 'QRT-TOLERANCE']);
  });

  it('that does not answer on a machine that runs is unknown, not down', async () => {
    const observed = await report(observationOf({ [C]: { silent: true } }));
    expect([stateOf(observed, C), codes(observed)[0]]).toEqual(['unknown', 'QRT-UNREACHABLE']);
  });

  it('that is cut off from its leader is unknown, and does not count as live', async () => {
    const observed = await report(observationOf({ [C]: { engine: { health_code: 474 } } }));
    expect([stateOf(observed, C), observed.failure_tolerance, observed.healthy]).toEqual(['unknown', 0, false]);
    expect(codes(observed)).toEqual(['QRT-UNREACHABLE', 'QRT-TOLERANCE']);
  });

  it('that does not know the leader is unknown, although its health code is that of a standby', async () => {
    const observed = await report(observationOf({ [C]: { engine: { leader_address: null } } }));
    expect([stateOf(observed, C), observed.failure_tolerance, observed.healthy]).toEqual(['unknown', 0, false]);
  });

  it('that knows no leader is a standby while there is none, or if it did not answer that question', async () => {
    const leaderless = { ...running(THREE), cluster: null };
    expect(stateOf(await report(observationOf({ [C]: { engine: { leader_address: null } } }, leaderless)), C)).toBe(
      'standby',
    );
    const unasked = { is_leader: null, leader_address: null };
    expect(stateOf(await report(observationOf({ [C]: { engine: unasked } })), C)).toBe('standby');
  });

  it.each([
    ['sealed', { sealed: true, health_code: 503 }, 'QRT-SEALED'],
    ['removed', { removed: true, sealed: true, health_code: 530 }, 'QRT-REMOVED'],
    ['uninitialized', { initialized: false, sealed: true, health_code: 501 }, 'QRT-NOT-JOINED'],
    ['down', { health_code: null, process: 'backing-off' }, 'QRT-DOWN'],
    ['unknown', { health_code: null }, 'QRT-UNREACHABLE'],
  ] as const)('that is %s is a problem of its own and does not count as live', async (state, engine, code) => {
    const observed = await report(observationOf({ [C]: { engine } }));
    expect([stateOf(observed, C), codes(observed)[0], observed.failure_tolerance]).toEqual([state, code, 0]);
  });

  it('that serves without a vote is reported, and the cluster lacks a voter', async () => {
    const servers = withServers(running(THREE), (all) => all.map((one) => ({ ...one, voter: one.id !== C })));
    expect(codes(await report(observationOf({}, servers)))).toEqual(['QRT-NOT-A-VOTER', 'QRT-TOLERANCE']);
  });
});

describe('a cluster', () => {
  it('without a leader serves nothing, and has the voters that were seen last', async () => {
    const leaderless = { ...running(THREE), cluster: null };
    const observed = await report(observationOf({ [A]: { engine: { health_code: 429 } } }, leaderless));
    expect([observed.leader, observed.voters, observed.healthy]).toEqual([null, 3, false]);
    expect(codes(observed)).toContain('QRT-NO-LEADER');
    expect(observed.cluster_id).toBe('the-cluster');
  });

  it('whose leader did not answer in time is unknown, and has neither an outage nor a lower tolerance', async () => {
    const observed = await report(
      observationOf({ [A]: { silent: true } }, withNode({ ...running(THREE), cluster: null }, A, { report: null })),
    );
    expect([codes(observed), exitOf(observed)]).toEqual([['QRT-LEADER-UNKNOWN', 'QRT-UNREACHABLE'], 2]);
    expect(renderStatus(observed)).toMatch(/^test: unknown, .*\nleader unknown; .* without the unknown voters/);
  });

  it('with a voter that has no machine counts its vote and names it', async () => {
    const ghost = { id: 'd-00000004', address: 'd.test', voter: true, healthy: false };
    const observed = await report(
      observationOf(
        {},
        withServers(running(THREE), (all) => [...all, ghost]),
      ),
    );
    expect([observed.voters, observed.quorum, observed.failure_tolerance]).toEqual([4, 3, 0]);
    expect(observed.problems.find(({ code }) => code === 'QRT-GHOST-VOTER')?.message).toContain('d-00000004');
  });

  it('never says that a negative number of nodes may fail', async () => {
    const down = { machine: 'stopped', silent: true } as const;
    expect((await report(observationOf({ [B]: down, [C]: down }))).failure_tolerance).toBe(0);
  });
});

describe('the balancer', () => {
  it('that fails open is a problem although clients are served', async () => {
    expect(
      codes(await report(observationOf(), { ...BALANCER, failing_open: true } as StatusReport['load_balancer'])),
    ).toEqual(['QRT-FAILING-OPEN']);
  });

  it('that does not answer is a problem only where there is one', async () => {
    expect(codes(await report(observationOf(), null))).toEqual(['QRT-BALANCER-DOWN']);
    expect((await statusFrom(clusterOf(observationOf()))).healthy).toBe(true);
  });
});

describe('the seal server', () => {
  it.each([
    ['running', { health_code: 200 }, []],
    ['running', { health_code: 503 }, ['is sealed']],
    ['running', { health_code: null, process: 'running' }, ['does not answer']],
    ['stopped', {}, ['is down']],
  ])('that is %s with %o is reported before a restart needs it: %j', async (state, engine, expected) => {
    const client = { state: async () => state, machines: async () => [{ id: 'seal-00000009', role: 'seal', state }] };
    const environment = {
      name: 'test',
      platformClient: async () => client,
      agent: async () => ({ status: async () => ({ engine }) }),
    };
    const problems = expected.map((how) => ({ code: 'QRT-SEAL-DOWN', message: expect.stringContaining(how) }));
    expect(await foundBy(sealServer, { environment })).toMatchObject(problems);
  });
});

describe('every problem', () => {
  it('comes with a fix that names the environment or a place to look', async () => {
    const down = { machine: 'stopped', silent: true } as const;
    const { problems } = await report(observationOf({ [B]: down, [C]: { silent: true } }), null);
    for (const { fix } of problems) expect(fix).toMatch(/ test`|logs\/|below/);
  });
});

describe('a node on a host', () => {
  const onHost = (observed: ReturnType<typeof observationOf>, more: object) => ({
    ...observed,
    nodes: observed.nodes.map((node) =>
      node.machine.id === C ? { ...node, machine: { ...node.machine, ...more } } : node,
    ),
  });
  const silent = observationOf({ [C]: { machine: 'unknown', silent: true } });

  it('is one problem when its host is off', async () => {
    const { problems } = await report(onHost(silent, { host: 'three' }));
    expect(problems).toEqual([
      {
        check: 'nodes',
        code: 'QRT-HOST-UNREACHABLE',
        severity: 'error',
        subject: { kind: 'node', ids: [C] },
        message: expect.stringContaining('three'),
        fix: expect.stringContaining('--lost'),
      },
    ]);
  });

  it('is not taken for off when its host rejects the login', async () => {
    const refusal = { code: 'QRT-HOST-LOGIN', message: 'three accepts no key', fix: 'Add the key.' };
    expect((await report(onHost(silent, { host: 'three', refusal }))).problems).toMatchObject([refusal]);
  });

  it('is told its own ports', async () => {
    const faults = [{ kind: 'port-taken', since: '2026-01-01T00:00:00Z', reason: 'in use' }] as const;
    const { problems } = await report(
      onHost(observationOf({ [C]: { faults: [...faults] } }), { address: '10.0.0.13:8220' }),
    );
    expect(problems.map(({ fix }) => fix).join()).toContain("'sport = :8221'");
  });
});
