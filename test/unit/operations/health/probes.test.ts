import { describe, expect, test } from 'vitest';
import { exitOf } from '../../../../src/cli/status.js';
import type { Observation } from '../../../../src/cluster/index.js';
import { readFirewall } from '../../../../src/drivers/index.js';
import { dates } from '../../../../src/operations/health/checks/dates.js';
import { clients } from '../../../../src/operations/health/checks/network.js';
import { CHECKS } from '../../../../src/operations/health/list.js';
import { runChecks } from '../../../../src/operations/health/run.js';
import { healthOf } from '../../../../src/operations/status/status.js';
import {
  type AgentStatus,
  type Observations,
  PRIVATE_NETWORKS,
  type ProbedPath,
} from '../../../../src/schema/index.js';
import { deployedProject } from '../../../support/cli/project.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { clusterOf, foundBy } from '../../../support/health.js';
import { observationOf } from '../../cluster/status/observation.js';

const MINUTE = 60_000;
const PORTS = { api: 8210, cluster: 8211, peers: 8216, clients: 8200 } as const;
const [A = '', B = '', C = ''] = THREE;
const FROM_SERVERS = '-s 10.0.0.0/30 -j ACCEPT';

interface Scene {
  readonly unread?: readonly string[];
  /** How a probe differs from one that has worked for an hour. */
  readonly probe?: (from: string, path: ProbedPath) => Partial<ProbedPath> | false;
  readonly observed?: Readonly<Record<string, Partial<Observations>>>;
  /** The policy and the rules of iptables on the server of C. */
  readonly firewall?: readonly string[];
  readonly clients?: readonly string[];
  readonly hasRoute?: boolean;
}

function observe({ probe, observed, clients: balancers = PRIVATE_NETWORKS }: Scene): Observation {
  const observation = observationOf();
  const nodes = observation.nodes.map((node, index) => {
    const address = `10.0.0.${index + 1}:8210`;
    const paths = THREE.flatMap((to) =>
      Object.entries(PORTS).map(([path, port]) => {
        const working = {
          to,
          path,
          port,
          failure: null,
          age_ms: 1_000,
          for_ms: 60 * MINUTE,
          worked: true,
        } as ProbedPath;
        return { ...working, ...probe?.(node.machine.id, working) };
      }),
    );
    const quiet = { paths, unsealed_ms: 0, unknown: [], exits: [], leadership_lost_ms_ago: [], dropped_audit: [] };
    const access = { balancers, operators: PRIVATE_NETWORKS };
    const identity = { environment: 'prod', address, access, services: { port: 8200, named: false } };
    const status = { ...node.status, identity, observations: { ...quiet, ...observed?.[node.machine.id] } };
    return { ...node, machine: { ...node.machine, address }, status: status as unknown as AgentStatus };
  });
  return { ...observation, nodes };
}

function firewallOf([policy, ...rules]: readonly string[] = ['ACCEPT']) {
  const saved = `*filter\n:INPUT ${policy} [0:0]\n${rules.map((rule) => `-A INPUT ${rule}\n`).join('')}COMMIT\n`;
  return readFirewall({ run: async () => ['[]', '', '', saved, '', ''].join('\f') });
}

async function findingsOf(scene: Scene) {
  const open = await firewallOf();
  const firewalls = new Map([A, B].map((id) => [id, open])).set(C, await firewallOf(scene.firewall));
  const cluster = { ...clusterOf(observe(scene)), firewalls, unread: scene.unread ?? [] };
  const fromHere = clients(async () => scene.hasRoute ?? false);
  const ofCluster = CHECKS.filter(({ observes }) => observes === 'cluster');
  const all = ofCluster.map((check) => (check.name === fromHere.name ? fromHere : check));
  const { problems, notes, checks } = healthOf(await runChecks({ cluster }, all));
  return {
    problems,
    notes: notes.join('\n'),
    text: problems.map(({ code, message, fix }) => `${code} ${message} ${fix}`).join('\n'),
    notGood: checks.filter(({ state }) => state !== 'good').map(({ name, state }) => `${name} ${state}`),
  };
}

/** The probes of these ports of C fail for the other nodes. */
const failing =
  (names: readonly string[], change: Partial<ProbedPath> = {}): NonNullable<Scene['probe']> =>
  (from, { to, path }) =>
    from !== C && to === C && names.includes(path) && { failure: 'dropped', for_ms: 30_000, ...change };

const HEALTHY = { text: '', notGood: [] };

test('fresh observations make every check good', async () => {
  expect(await findingsOf({})).toMatchObject(HEALTHY);
});

describe('a path between nodes', () => {
  test('that keeps failing is a problem with its likely cause', async () => {
    const { text } = await findingsOf({ probe: failing(['cluster']) });
    expect(text).toMatch(/^QRT-PATH-BLOCKED .* on port 8211.*firewall/);
    expect((await findingsOf({ probe: failing(['api'], { failure: 'stalled' }) })).text).toContain('MTU');
  });

  test('is also a problem if the node cannot reach its own port, while its engine serves', async () => {
    const probe: Scene['probe'] = (_, { to, path }) => to === C && path === 'cluster' && { failure: 'dropped' };
    expect((await findingsOf({ probe, observed: { [C]: { unsealed_ms: MINUTE } } })).text).toMatch(/^QRT-PATH-BLOCKED/);
  });

  test.each<[string, NonNullable<Scene['probe']>]>([
    ['that has failed only briefly', failing(['cluster'], { for_ms: 8_000 })],
    ['whose last probe is old', (_, { path }) => path === 'cluster' && { age_ms: 2 * MINUTE }],
    ['to a node that is down', (_, { to, path }) => to === C && path === 'cluster' && { failure: 'refused' }],
    [
      'to a node that has just come back',
      (from, { to, path }) =>
        to === C && path === 'cluster' && (from === C ? { for_ms: 2_000 } : { failure: 'refused' }),
    ],
  ])('%s is unknown, and no alarm', async (_, probe) => {
    expect(await findingsOf({ probe })).toMatchObject({ text: '', notGood: ['peers unknown'] });
  });
});

describe("a server's firewall", () => {
  test('that opens only port 8200 is named once, with the commands for clients and servers', async () => {
    const { problems, text } = await findingsOf({
      probe: failing(Object.keys(PORTS)),
      firewall: ['DROP', '-p tcp -m tcp --dport 8200:8201 -j ACCEPT'],
      clients: ['192.0.2.0/24'],
    });
    expect(problems).toMatchObject([
      { code: 'QRT-HOST-FIREWALL', severity: 'error' },
      { code: 'QRT-PATH-BLOCKED', explained_by: 'QRT-HOST-FIREWALL' },
    ]);
    expect(text).toMatch(/^QRT-HOST-FIREWALL .*policy drop.*-s 192.0.2.0\/24 --dport 8210:8229.*-s 10.0.0.1\/32/s);
  });

  test('is an outage once it shuts clients out of every node', async () => {
    const closed = await firewallOf(['DROP', FROM_SERVERS]);
    const cluster = clusterOf(observe({ clients: ['192.0.2.0/24'] }));
    const severities = async (...ids: string[]) => {
      const firewalls = new Map(ids.map((id) => [id, closed]));
      return (
        await foundBy(
          clients(async () => false),
          { ...cluster, firewalls },
        )
      ).map(({ severity }) => severity);
    };
    expect(await severities(A, B)).toEqual(['error', 'error']);
    expect(await severities(A, B, C)).toEqual(['critical', 'critical', 'critical']);
  });

  test('that admits only the servers is a problem, although every probe works', async () => {
    expect((await findingsOf({ firewall: ['DROP', FROM_SERVERS], clients: ['192.0.2.0/24'] })).text).toContain(
      'from clients (192.0.2.0/24)',
    );
  });

  test('may admit a part of the private networks, but not refuse a network that the stack lists', async () => {
    const firewall = ['DROP', FROM_SERVERS, '-s 10.7.0.0/16 -j ACCEPT'];
    expect(await findingsOf({ firewall })).toMatchObject(HEALTHY);
    const listed = [...PRIVATE_NETWORKS, '192.0.2.7/32'];
    expect((await findingsOf({ firewall, clients: listed })).text).toContain('from clients (192.0.2.7/32)');
  });

  test("may keep the other servers off the clients' port", async () => {
    const firewall = ['ACCEPT', '-s 10.0.0.0/30 -m conntrack --ctorigdstport 8200 -j DROP'];
    expect(await findingsOf({ firewall, probe: failing(['clients']) })).toMatchObject(HEALTHY);
  });

  test('is not believed against a probe', async () => {
    expect(await findingsOf({ firewall: ['DROP'] })).toMatchObject({ text: '', notGood: ['clients unknown'] });
  });
});

describe("a clients' port that no rule of its server closes", () => {
  test('is a problem if it has stopped working, unless the workstation connects', async () => {
    const probe = failing(['clients']);
    expect((await findingsOf({ probe })).text).toMatch(/^QRT-CLIENT-PORT from outside the server, port 8200/);
    expect(await findingsOf({ probe, hasRoute: true })).toMatchObject(HEALTHY);
  });

  test('is unknown if the network has always kept the other servers off it', async () => {
    const probe = failing(['clients'], { worked: false });
    expect(await findingsOf({ probe })).toMatchObject({ text: '', notGood: ['clients unknown'] });
  });
});

describe('trouble that comes and goes', () => {
  const exitsAt = (minutesAgo: readonly number[], how = 'killed by SIGKILL', led = false) => ({
    exits: minutesAgo.map((minutes) => ({ ago_ms: minutes * MINUTE, how, led })),
  });

  test('three restarts are a problem while they continue, and a note afterwards', async () => {
    expect(await findingsOf({ observed: { [C]: exitsAt([1, 0]) } })).toMatchObject({ ...HEALTHY, notes: '' });
    expect((await findingsOf({ observed: { [C]: exitsAt([12, 8, 4], 'out of memory') } })).text).toMatch(
      /^QRT-RESTARTS .* 3 times in 12 min, last 4 min ago: out of memory Give its machine more memory/,
    );
    const over = await findingsOf({ observed: { [C]: exitsAt([5, 4.5, 4]) } });
    expect(over).toMatchObject({ ...HEALTHY, notes: expect.stringContaining('killed by SIGKILL') });
  });

  test('elections are counted across the nodes', async () => {
    const observed = { [A]: { leadership_lost_ms_ago: [MINUTE, 0] }, [B]: exitsAt([3, 2], 'killed by SIGKILL', true) };
    expect((await findingsOf({ observed })).text).toMatch(/^QRT-ELECTIONS .* 4 times/);
    expect(await findingsOf({ observed: { ...observed, [B]: exitsAt([3, 2]) } })).toMatchObject(HEALTHY);
  });

  test('dropped audit lines are reported with the way to acknowledge them', async () => {
    const dropped_audit = [{ file: '/var/log/vault/audit.log', record: '/record', lines: 7, at: '2030-01-01' }];
    expect((await findingsOf({ observed: { [A]: { dropped_audit } } })).text).toMatch(/7 audit lines .* rm '\/record'/);
  });

  test('a snapshot that is dated in the future is named', async () => {
    const stored = [{ id: '20400101T000000Z-7', taken: '2040-01-01T00:00:00Z' }];
    const environment = { ...(await deployedProject()).environment, snapshots: { list: async () => stored } };
    const at = (now: string) => foundBy(dates, { environment, report: {}, now: Date.parse(now) });
    expect(await at('2030-01-01')).toMatchObject([{ message: expect.stringContaining('20400101T000000Z-7') }]);
    expect(await at('2041-01-01')).toEqual([]);
  });
});

describe('a check without a result', () => {
  const missing = (overdue: boolean): Scene => ({
    observed: { [A]: { unknown: [{ check: 'audit', for_ms: 6 * MINUTE, overdue }] } },
  });

  test('is unknown at first, and then makes status exit with 2', async () => {
    expect(await findingsOf(missing(false))).toMatchObject({ text: '', notGood: ['audit unknown'] });
    const { problems, text } = await findingsOf(missing(true));
    expect(text).toMatch(/^QRT-UNCHECKED .* its audit log for 6 min/);
    expect(exitOf({ ...clusterOf(observationOf()).report, healthy: false, problems })).toBe(2);
  });

  test('is also one for which the leader gave no answer', async () => {
    expect((await findingsOf({ unread: ['settings'] })).text).toMatch(/^QRT-UNCHECKED .* did not report its settings/);
  });
});
