import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { alerts } from '../../../../src/monitoring/alerts.js';
import { alertRules } from '../../../../src/monitoring/index.js';
import { PROMTOOL, WHERE } from '../../../support/monitoring/prometheus.js';
import { always, FOLLOWER, inputOf, LEADER, type Metrics } from '../../../support/monitoring/series.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

/** A fault of a cluster of three nodes, and all alerts that fire after it. */
interface Fault {
  readonly what: string;
  /** What the leader `a` and the follower `c` report differently. */
  readonly a?: Metrics;
  readonly b?: Metrics;
  readonly c?: Metrics;
  readonly minutes: number;
  readonly fire: readonly string[];
}

const OUT_OF_SERVICE = { quorate_ready: always(0) };
const GONE = Object.fromEntries(Object.keys(FOLLOWER).map((metric) => [metric, '_']));

const FAULTS: readonly Fault[] = [
  { what: 'no node leads', a: { quorate_engine_active: always(0) }, minutes: 2, fire: ['QuorateNoLeader'] },
  {
    what: 'no agent answers',
    a: { ...GONE, quorate_leases: '_', up: always(0) },
    b: { ...GONE, up: always(0) },
    c: { ...GONE, up: always(0) },
    minutes: 6,
    fire: ['QuorateAgentDown', 'QuorateNoLeader'],
  },
  { what: 'one of three nodes does not serve', c: OUT_OF_SERVICE, minutes: 6, fire: ['QuorateNoSpareNode'] },
  {
    what: 'one of three nodes does not serve for longer than a deploy takes',
    c: OUT_OF_SERVICE,
    minutes: 11,
    fire: ['QuorateBelowDesign', 'QuorateNoSpareNode'],
  },
  {
    what: 'two nodes take the lead from each other every five minutes',
    a: { quorate_engine_active: '1+0x4 0+0x4 1+0x4 0+0x4 1+0x4 0+0x4 1+0x4 0+0x4' },
    b: { quorate_engine_active: '0+0x4 1+0x4 0+0x4 1+0x4 0+0x4 1+0x4 0+0x4 1+0x4' },
    minutes: 30,
    fire: ['QuorateLeadershipUnstable'],
  },
  {
    what: 'a node is sealed',
    c: { ...OUT_OF_SERVICE, quorate_engine_sealed: always(1) },
    minutes: 3,
    fire: ['QuorateNodeSealed'],
  },
  {
    what: 'an engine does not answer',
    c: { ...OUT_OF_SERVICE, quorate_engine_up: always(0) },
    minutes: 3,
    fire: ['QuorateEngineDown'],
  },
  {
    what: 'a node has not replicated',
    c: { ...OUT_OF_SERVICE, 'quorate_node_fault,kind="log"': always(1) },
    minutes: 3,
    fire: ['QuorateNodeApart'],
  },
  {
    what: 'a node cannot write its audit log',
    c: { 'quorate_node_fault,kind="audit"': always(1) },
    minutes: 3,
    fire: ['QuorateAuditLogFailing'],
  },
  {
    what: 'the Raft port of a node that serves takes no new connections',
    a: { 'quorate_path_up,peer="c",path="cluster"': always(0) },
    c: { 'quorate_listener_up,peer="c",path="cluster"': always(0) },
    minutes: 3,
    fire: ['QuoratePathBlocked'],
  },
  {
    what: "the clients' port leads nowhere, and a closed port or a firewall for other servers is no blocked path",
    a: { 'quorate_path_up,peer="c",path="peers"': always(0), 'quorate_path_up,peer="b",path="clients"': always(0) },
    b: { 'quorate_listener_up,peer="b",path="clients"': always(1) },
    c: {
      'quorate_listener_up,peer="c",path="peers"': always(0),
      'quorate_listener_up,peer="c",path="clients"': always(0),
    },
    minutes: 3,
    fire: ['QuorateClientPortFailing'],
  },
  {
    what: 'an engine keeps exiting, audit lines are lost, and a check has no result',
    a: { quorate_audit_device_failing: always(1), quorate_audit_dropped_lines: always(7) },
    c: { quorate_engine_exits: always(3), 'quorate_check_overdue,check="audit"': always(1) },
    minutes: 6,
    fire: ['QuorateAuditDeviceFailing', 'QuorateAuditLinesDropped', 'QuorateCheckUnknown', 'QuorateEngineRestarting'],
  },
  {
    what: 'a machine is lost',
    c: { ...GONE, up: always(0) },
    minutes: 6,
    fire: ['QuorateAgentDown', 'QuorateNoSpareNode'],
  },
  {
    what: 'the quorum is lost, so that the survivor finds no leader',
    a: { quorate_engine_active: always(0) },
    c: { 'quorate_node_fault,kind="leader"': always(1) },
    minutes: 3,
    fire: ['QuorateNoLeader'],
  },
  {
    what: 'inodes and memory run short',
    b: { quorate_disk_free_inodes: always(900), quorate_disk_inodes: always(1e6) },
    c: { quorate_memory_available_bytes: always(1e8), quorate_memory_bytes: always(8e9) },
    minutes: 6,
    fire: ['QuorateInodesLow', 'QuorateMemoryLow'],
  },
  {
    what: 'an auth method refuses everybody',
    a: { quorate_auth_methods_refusing: always(1) },
    minutes: 3,
    fire: ['QuorateLoginsRefused'],
  },
  { what: 'a disk is full', c: { quorate_disk_free_bytes: always(1e9) }, minutes: 6, fire: ['QuorateDiskFull'] },
  {
    what: 'a disk fills by 3 GB an hour',
    c: { quorate_disk_free_bytes: '45e9-50e6x600' },
    minutes: 8 * 60,
    fire: ['QuorateDiskFilling'],
  },
  {
    what: 'a certificate ends in ten days',
    c: { quorate_certificate_not_after_seconds: always(10 * 86_400) },
    minutes: 61,
    fire: ['QuorateCertificateEnding'],
  },
  {
    what: 'a certificate for clients was not renewed',
    c: { quorate_names_certificate_left: always(0.2) },
    minutes: 61,
    fire: ['QuorateNamesCertificateEnding'],
  },
  {
    what: 'two hourly snapshots are missing',
    a: { quorate_snapshot_newest_seconds: always(60) },
    minutes: 130,
    fire: ['QuorateSnapshotLate'],
  },
  ...Object.entries({
    revocation: 'QuorateRevocationsFailing',
    rotation: 'QuorateRotationsFailing',
    crl: 'QuorateCrlStale',
    periodic: 'QuoratePeriodicTaskFailing',
  }).map(([kind, alert]) => ({
    what: `background work fails (${kind})`,
    a: { [`quorate_background_failures,kind="${kind}"`]: always(1) },
    minutes: 6,
    fire: [alert],
  })),
  {
    what: 'a snapshot failed',
    a: { quorate_snapshot_failed_seconds: always(60) },
    minutes: 6,
    fire: ['QuorateSnapshotFailed'],
  },
  {
    what: 'object storage takes no snapshots',
    a: { quorate_snapshots_uncopied: always(2) },
    minutes: 31,
    fire: ['QuorateSnapshotUncopied'],
  },
  {
    what: 'an engine has no room for its audit log',
    a: { quorate_audit_refusing: always(1) },
    minutes: 2,
    fire: ['QuorateAuditRefusing'],
  },
  {
    what: 'the audit log cannot be shipped',
    c: { quorate_audit_failed_seconds: always(60) },
    minutes: 11,
    fire: ['QuorateAuditUnshipped'],
  },
  {
    what: 'the audit log is shipped too slowly',
    c: { quorate_audit_unshipped_bytes: always(1e8) },
    minutes: 11,
    fire: ['QuorateAuditUnshipped'],
  },
  {
    what: 'requests fail again and again',
    a: { quorate_requests_failed: '0+10x40' },
    minutes: 30,
    fire: ['QuorateRequestsFailing'],
  },
  {
    what: 'leases more than double in a day',
    a: { quorate_leases: '8000+10x1560' },
    minutes: 25 * 60 + 10,
    fire: ['QuorateLeasesGrowing'],
  },
  {
    what: 'there are too many leases',
    a: { quorate_leases: always(300_000) },
    minutes: 61,
    fire: ['QuorateLeasesGrowing'],
  },
  {
    what: 'a node runs a release that gets no more fixes',
    c: { 'quorate_engine_info,name="vault",version="1.21.1"': always(1) },
    minutes: 61,
    fire: ['QuorateEngineUnsupported'],
  },
  {
    what: 'a node runs a release that lacks a security fix',
    c: { 'quorate_engine_info,name="openbao",version="2.7.2"': always(1) },
    minutes: 61,
    fire: ['QuorateEngineUnsupported'],
  },
];

/** New nodes join in the sixth minute, then the old ones leave, and in the ninth a new one takes over the lead. */
const ROLLOUT: Readonly<Record<string, Metrics>> = {
  a: leaving(LEADER, { quorate_engine_active: '1+0x7 0 0 stale' }),
  b: leaving(FOLLOWER),
  c: leaving(FOLLOWER),
  d: joining({ ...LEADER, quorate_engine_active: '_x5 0 0 0 1+0x40' }),
  e: joining(FOLLOWER),
  f: joining(FOLLOWER),
};

function leaving(metrics: Metrics, change: Metrics = {}): Metrics {
  const all = Object.fromEntries(Object.entries(metrics).map(([name, values]) => [name, until(values)]));
  const out = { quorate_admitted: '1+0x6 0 0 0 stale', quorate_ready: '1+0x6 0 0 0 stale' };
  return { ...all, ...out, quorate_engine_sealed: '0+0x7 1 1 stale', ...change };
}

function joining(metrics: Metrics): Metrics {
  const late = Object.entries(metrics).map(([name, values]) => [name, values.includes('_') ? values : `_x5 ${values}`]);
  return {
    ...Object.fromEntries(late),
    up: '_x4 0 1+0x40',
    quorate_engine_up: '_x5 0 1+0x40',
    quorate_engine_sealed: '_x5 1 0+0x40',
    quorate_admitted: '_x5 0 1+0x40',
    quorate_ready: '_x5 0 1+0x40',
  };
}

/** The same values for ten minutes, and then none. */
function until(values: string): string {
  return `${values.replace(/x\d+$/, 'x9')} stale`;
}

/** Lets promtool evaluate a query on the rules after so many minutes, and compare the names of alerts in its result. */
async function expectAlerts(
  nodes: Readonly<Record<string, Metrics>>,
  minutes: number,
  expr: string,
  names: readonly string[],
): Promise<void> {
  const dir = await temporaryDir();
  await writeFile(join(dir, 'rules.yml'), alertRules('test', 'docs'));
  const samples = names.toSorted().map((name) => ({ labels: `{alertname="${name}"}`, value: 1 }));
  const tests = [
    {
      interval: '1m',
      input_series: inputOf(nodes),
      promql_expr_test: [{ expr, eval_time: `${minutes}m`, exp_samples: samples }],
    },
  ];
  // A day with an evaluation a minute would take promtool half a minute.
  const every = minutes > 240 ? '10m' : '1m';
  const file = join(dir, 'test.yml');
  await writeFile(file, stringify({ rule_files: ['rules.yml'], evaluation_interval: every, tests }));
  const { exitCode, all } = await execa(PROMTOOL ?? '', ['test', 'rules', file], { reject: false, all: true });
  expect(exitCode, all).toBe(0);
}

const FIRING = 'group by (alertname) (ALERTS{alertstate="firing"})';

describe.skipIf(PROMTOOL === undefined)(`the alerts, evaluated ${WHERE}`, () => {
  test.each(FAULTS)('$what: $fire', async ({ a = {}, b = {}, c = {}, minutes, fire }) => {
    const nodes = { a: { ...LEADER, ...a }, b: { ...FOLLOWER, ...b }, c: { ...FOLLOWER, ...c } };
    await expectAlerts(nodes, minutes, FIRING, fire);
  });

  test('no machine is found: QuorateNotWatched', async () => {
    await expectAlerts({}, 11, FIRING, ['QuorateNotWatched']);
  });

  test('none is even pending in a quiet hour', async () => {
    const nodes = { a: LEADER, b: FOLLOWER, c: FOLLOWER };
    await expectAlerts(nodes, 60, 'group by (alertname) (count_over_time(ALERTS[1h]))', []);
  });

  test('none fires during a rollout', async () => {
    await expectAlerts(ROLLOUT, 40, 'group by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))', []);
  });
});

test('every alert is made to fire here', () => {
  const fired = new Set(['QuorateNotWatched', ...FAULTS.flatMap(({ fire }) => fire)]);
  expect([...fired].toSorted()).toEqual(
    alerts('test')
      .map(({ name }) => name)
      .toSorted(),
  );
});
