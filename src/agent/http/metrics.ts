import { Counter, collectDefaultMetrics, Gauge, Registry } from 'prom-client';
import {
  agentCheck,
  backgroundKind,
  endsOfSupport,
  FRESH_PROBE_MS,
  hasSecondary,
  isSecondary,
  lifetimeLeft,
  type MountLogins,
  type Observations,
} from '../../protocol/index.js';
import { status } from '../commands/status.js';
import { leaderCounts } from '../leader-counts.js';
import { isFitForTraffic, type Node } from '../node.js';

const NO_SNAPSHOTS = { newest: null, size: null, duration_ms: null, failure: null, uncopied: null };
const registry = new Registry();
collectDefaultMetrics({ register: registry });
const gauge = (name: string, help: string, ...labelNames: string[]): Gauge =>
  new Gauge({ name, help, labelNames, registers: [registry] });
const counter = (name: string, help: string, ...labelNames: string[]): Counter =>
  new Counter({ name, help, labelNames, registers: [registry] });

const up = gauge('quorate_engine_up', '1 while the engine answers');
const sealed = gauge('quorate_engine_sealed', '1 while the engine is sealed');
const active = gauge('quorate_engine_active', '1 on the active node');
const release = gauge('quorate_engine_info', '1, with the name and the version of the engine', 'name', 'version');
const admitted = gauge('quorate_admitted', '1 once the node may take traffic');
const ready = gauge(
  'quorate_ready',
  '1 while the node accepts traffic: it is admitted, its engine serves, and it receives the Raft log',
);
const fault = gauge(
  'quorate_node_fault',
  '1 while this fault keeps the node out of its cluster, although its engine may run',
  'kind',
);
const wanted = gauge('quorate_nodes_wanted', 'Nodes that the stack has');
const leases = gauge('quorate_leases', 'Leases of the cluster; only the leader knows them');
const failures = counter(
  'quorate_requests_failed',
  'Requests that the engine failed to answer since it started, counted on the leader; on OpenBao those that it could not audit',
);
const requests = counter(
  'quorate_requests_total',
  'Requests that the engine has handled since it started; only on the leader',
);
const requestSeconds = counter('quorate_request_seconds_total', 'The time that those requests took together');
// Metrics need no token, so they do not name the mount.
const logins = counter(
  'quorate_logins_total',
  'Logins since this node became the leader, by the type of their auth method',
  'type',
  'result',
);
const refusingMethods = gauge(
  'quorate_auth_methods_refusing',
  'Auth methods that refuse every login; only on the leader',
);
const background = gauge(
  'quorate_background_failures',
  'Leases, static roles, CRLs or periodic tasks for which this kind of background work fails; only on the leader',
  'kind',
);
const restarts = gauge('quorate_engine_restarts', 'Engine restarts since this agent started');
const appliedIndex = gauge('quorate_raft_applied_index', 'Last raft entry applied by this node');
const certificateEnd = gauge(
  'quorate_certificate_not_after_seconds',
  'When the certificate or a CA in its chain expires, seconds since 1970',
);
const namesCertificateLeft = gauge(
  'quorate_names_certificate_left',
  "Remaining fraction of the lifetime of the certificate for the stack's custom names, from 1 to 0",
);
const diskFree = gauge('quorate_disk_free_bytes', "Free space on the disk with the engine's data");
const diskSize = gauge('quorate_disk_size_bytes', "Size of the disk with the engine's data");
const inodesFree = gauge('quorate_disk_free_inodes', 'Free inodes on that disk');
const inodesTotal = gauge('quorate_disk_inodes', 'All inodes of that disk');
const memoryAvailable = gauge('quorate_memory_available_bytes', 'Available memory of the machine, including caches');
const memoryTotal = gauge('quorate_memory_bytes', 'All memory of the machine');
const rebootPending = gauge('quorate_reboot_pending', '1 while an installed update waits for a reboot');
const packagesBuilt = gauge('quorate_packages_newest_seconds', 'The day of the newest package, seconds since 1970');
const supportEnd = gauge(
  'quorate_support_end_seconds',
  "When the security updates of the operating system or the agent's runtime end, seconds since 1970",
  'part',
);

const snapshotPeriod = gauge('quorate_snapshot_period_seconds', 'Time between two scheduled snapshots; 0 for none');
const snapshotTaken = gauge(
  'quorate_snapshot_newest_seconds',
  'When the newest snapshot was taken, seconds since 1970',
);
const snapshotSize = gauge('quorate_snapshot_newest_bytes', 'Size of the newest snapshot');
const snapshotDuration = gauge('quorate_snapshot_duration_seconds', 'Time that the last scheduled snapshot took');
const snapshotUncopied = gauge('quorate_snapshots_uncopied', 'Snapshots without a copy in object storage');
const snapshotFailed = gauge(
  'quorate_snapshot_failed_seconds',
  'When a scheduled snapshot failed and none succeeded since, seconds since 1970',
);

const auditPending = gauge('quorate_audit_unshipped_bytes', 'Bytes of the audit log that were not shipped yet');
const auditFailed = gauge(
  'quorate_audit_failed_seconds',
  'When shipping the audit log failed, if it has not succeeded since; seconds since 1970',
);
const auditRoom = gauge(
  'quorate_audit_room_seconds',
  'Seconds until the audit log is full, at the rate of the last hour; NaN while it is not known',
);
const auditRefusing = gauge(
  'quorate_audit_refusing',
  '1 while the engine refuses requests because its audit log is full',
);
const auditGaps = gauge('quorate_audit_gaps', 'Times that audit lines were deleted before they were shipped');

const auditDropped = gauge('quorate_audit_dropped_lines', 'Lines that never reached the audit files of the server');
const auditDevice = gauge(
  'quorate_audit_device_failing',
  "1 while an audit device fails and the node's own file works",
);

const pathUp = gauge(
  'quorate_path_up',
  '1 if the last new connection to this port of another node worked',
  'peer',
  'path',
);
const listenerUp = gauge('quorate_listener_up', "The same for the node's own ports", 'peer', 'path');
const overdue = gauge(
  'quorate_check_overdue',
  '1 while this check of the agent has had no result for too long',
  'check',
);
const exits = gauge('quorate_engine_exits', 'Exits of the engine in the last hour that its agent did not ask for');
const HOUR_MS = 3_600_000;

/** The node's metrics in the Prometheus text format, collected for each request. What is not known is left out. */
export async function metrics(node: Node): Promise<string> {
  const { engine, ...rest } = await status(node);
  const { configuration } = node.memory.get();
  up.set(engine.health_code === null ? 0 : 1);
  setKnown(sealed, engine.sealed === null ? null : Number(engine.sealed));
  active.set(engine.is_leader ? 1 : 0);
  release.reset();
  if (engine.release) release.set(engine.release, 1);
  admitted.set(rest.admitted ? 1 : 0);
  ready.set(isFitForTraffic(node, engine.health_code) ? 1 : 0);
  fault.reset();
  for (const { kind } of rest.faults) fault.set({ kind }, 1);
  // Only the site that leads takes traffic.
  const beside = configuration?.peers.filter(({ id }) => isSecondary(id) === isSecondary(rest.identity.machine_id));
  const isCounted = !hasSecondary(configuration?.peers.map(({ id }) => id) ?? []) || (rest.admitted && !rest.follows);
  setKnown(wanted, isCounted ? beside?.length : null);
  const counted = engine.is_leader ? await leaderCounts(node) : null;
  setKnown(leases, counted?.leases);
  setKnown(failures, counted?.failures);
  setKnown(requests, counted?.requests);
  setKnown(requestSeconds, counted?.requestSeconds);
  setLogins(rest.logins);
  background.reset();
  for (const kind of rest.background ? backgroundKind.options : []) background.set({ kind }, 0);
  for (const { kind, count } of rest.background?.failures ?? []) background.inc({ kind }, count);
  setKnown(diskFree, rest.disk?.free_bytes);
  setKnown(diskSize, rest.disk?.size_bytes);
  setKnown(inodesFree, rest.inodes?.free);
  setKnown(inodesTotal, rest.inodes?.total);
  setKnown(memoryAvailable, rest.memory?.available_bytes);
  setKnown(memoryTotal, rest.memory?.total_bytes);
  const { system } = rest;
  setKnown(rebootPending, system && Number(system.reboot_pending));
  setKnown(packagesBuilt, system?.packages_of ? Date.parse(system.packages_of) / 1000 : null);
  supportEnd.reset();
  for (const { part, end } of system ? endsOfSupport(system) : []) supportEnd.set({ part }, Date.parse(end) / 1000);
  restarts.set(engine.restarts);
  setKnown(appliedIndex, engine.applied_index);
  certificateEnd.set(rest.certificate ? Date.parse(rest.certificate.not_after) / 1000 : 0);
  setKnown(namesCertificateLeft, rest.names_certificate && lifetimeLeft(rest.names_certificate, Date.now()));
  snapshotPeriod.set(configuration?.snapshots?.every ?? 0);
  const { newest, size, duration_ms, failure, uncopied } = rest.snapshots ?? NO_SNAPSHOTS;
  snapshotTaken.set(newest ? Date.parse(newest) / 1000 : 0);
  snapshotSize.set(size ?? 0);
  snapshotDuration.set((duration_ms ?? 0) / 1000);
  snapshotFailed.set(failure ? Date.parse(failure.at) / 1000 : 0);
  snapshotUncopied.set(uncopied ?? 0);
  auditPending.set(rest.audit?.pending ?? 0);
  auditFailed.set(rest.audit?.failure ? Date.parse(rest.audit.failure.at) / 1000 : 0);
  auditGaps.set(rest.audit?.gaps ?? 0);
  auditRoom.set(rest.audit?.room_s ?? Number.NaN);
  auditRefusing.set(rest.audit?.refusing ? 1 : 0);
  if (rest.observations) setObserved(rest.observations, rest.identity.machine_id);
  return await registry.metrics();
}

function setLogins(mounts: readonly MountLogins[] | undefined): void {
  logins.reset();
  for (const { type, accepted, refused } of mounts ?? []) {
    logins.inc({ type, result: 'accepted' }, accepted);
    logins.inc({ type, result: 'refused' }, refused);
  }
  setKnown(refusingMethods, mounts?.filter(({ refusing }) => refusing).length);
}

function setObserved(observed: Observations, own: string): void {
  for (const metric of [pathUp, listenerUp]) metric.reset();
  for (const { to, path, failure } of observed.paths.filter(({ age_ms }) => age_ms < FRESH_PROBE_MS))
    (to === own ? listenerUp : pathUp).set({ peer: to, path }, Number(failure === null));
  for (const check of agentCheck.options)
    overdue.set({ check }, Number(observed.unknown.some((one) => one.check === check && one.overdue)));
  exits.set(observed.exits.filter(({ ago_ms }) => ago_ms < HOUR_MS).length);
  auditDropped.set(observed.dropped_audit.reduce((sum, { lines }) => sum + lines, 0));
  auditDevice.set(Number(observed.audit_device_failure !== undefined));
}

function setKnown(metric: Gauge | Counter, value: number | null | undefined): void {
  metric.remove();
  if (value != null) metric.inc(value);
}
