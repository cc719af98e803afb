import { counted, wrap } from '../../lib/index.js';
import { UNCHECKED } from '../../operations/health/explain.js';
import { isOverdue } from '../../operations/health/last-check.js';
import type { Status } from '../../operations/status/status.js';
import {
  commandForGap,
  deployCommand,
  type NodeState,
  type Paint,
  PORTS,
  plain,
  type Refusal,
  type StatusReport,
  sizeIn,
} from '../../schema/index.js';
import { daysAgo, renderEscrow } from './snapshots.js';
import { type Cell, table } from './table.js';

/** Renders a status report as text. */
export function renderStatus(report: Status, paint: Paint = plain, now = Date.now(), columns?: number): string {
  return [
    ...headline(report, paint),
    '',
    ...nodes(report, paint),
    ...systems(report, now),
    ...balancer(report, paint),
    ...virtualIp(report),
    ...snapshots(report),
    ...drill(report, now),
    ...lastCheck(report, paint, now),
    ...(report.escrow ? [renderEscrow(report.escrow, now)] : []),
    ...recoveryRisks(report, paint, columns),
    ...(report.last_refusal ? ['', renderRefusal(report.last_refusal)] : []),
    ...(report.notes ?? []).flatMap((note) => ['', wrap(note, columns)]),
    ...problems(report, paint).map((line) => wrap(line, columns)),
  ].join('\n');
}

/** Whether too few nodes or checks have a result to tell if the cluster is healthy. */
export function isUndetermined(report: StatusReport): boolean {
  if (report.problems.length > 0 && report.problems.every(({ code }) => code === UNCHECKED)) return true;
  const states: NodeState[] = isLeaderUnknown(report) ? ['unknown', 'standby'] : ['unknown'];
  return report.nodes.length > 0 && report.nodes.every(({ state }) => states.includes(state));
}

function isLeaderUnknown({ leader, problems }: StatusReport): boolean {
  return leader === null && problems.some(({ code }) => code === 'QRT-LEADER-UNKNOWN');
}

function headline(report: StatusReport, paint: Paint): string[] {
  const { environment, engine, healthy, voters, quorum, failure_tolerance, leader, seal, paused } = report;
  const state = healthy
    ? paint('green', 'healthy')
    : isWaiting(report)
      ? paint('yellow', 'standby')
      : isUndetermined(report)
        ? paint('yellow', 'unknown')
        : paint('red', 'not healthy');
  const isLowerBound = report.nodes.some((node) => node.voter && node.state === 'unknown');
  const what = engine ? `${engine.name} ${engine.version}` : 'no engine';
  return [
    `${environment}: ${state}, ${what}, seal ${seal?.type ?? 'none'}, cluster ${report.cluster_id ?? 'not initialized'}`,
    `leader ${leader ?? (isLeaderUnknown(report) ? 'unknown' : 'none')}; ${counted(voters, 'voter')}, quorum ${quorum}, tolerance ${failure_tolerance}${isLowerBound ? ' without the unknown voters' : ''}`,
    ...releaseLine(report, paint),
    ...pauseLine(environment, paused, paint),
  ];
}

/** Says nothing of a release that is safe. */
function releaseLine(report: StatusReport, paint: Paint): string[] {
  const { environment, engine, engine_support: gap, engine_safety: safety } = report;
  if (safety === undefined || safety.state === 'safe') return [];
  const fix = gap ? `take ${gap.take}` : 'run `quorate engine news`';
  const line = paint('yellow', `${safety.reason}; ${fix} (as of ${safety.as_of})`);
  if (!gap || !engine) return [line];
  return [line, `run \`${commandForGap(environment, engine, gap)}\`, then \`${deployCommand(environment)}\``];
}

function nodes(report: StatusReport, paint: Paint): string[] {
  const rows = report.nodes.map((node) => [
    node.id,
    stateCell(node.state),
    node.voter ? 'voter' : node.follower ? 'follower' : 'no vote',
    node.version ?? '-',
    node.address,
    node.zone,
    node.lag === null ? '-' : `${node.lag} behind`,
  ]);
  return table(['NODE', 'STATE', 'VOTE', 'VERSION', 'ADDRESS', 'ZONE', 'LOG'], rows, paint);
}

function systems({ nodes }: StatusReport, now: number): string[] {
  const idsByText = new Map<string, string[]>();
  for (const { id, system } of nodes) {
    if (!system) continue;
    const { name, packages_of: day } = system;
    const text = `${name}, ${day === null ? 'packages of unknown age' : `newest package ${daysAgo(day, now)}`}`;
    idsByText.set(text, [...(idsByText.get(text) ?? []), id]);
  }
  return [...idsByText].map(
    ([text, ids]) => `system${ids.length < nodes.length ? ` of ${ids.join(', ')}` : ''}: ${text}`,
  );
}

function lastCheck({ service, environment }: Status, paint: Paint, now: number): string[] {
  if (!service) return [];
  const line = `service: last recorded check at ${service.when.slice(0, 16).replace('T', ' ')} UTC, by ${service.by}`;
  return [isOverdue(service, now) ? paint('yellow', `${line}; overdue, see \`quorate doctor ${environment}\``) : line];
}

function balancer(report: StatusReport, paint: Paint): string[] {
  const { load_balancer } = report;
  if (!load_balancer || report.virtual_ip) return [];
  const { address, port = PORTS.api, failing_open, targets } = load_balancer;
  const colours = { healthy: 'green', unhealthy: 'red', draining: 'yellow' } as const;
  const nonVoters = report.nodes.filter(({ follower }) => follower).map(({ id }) => id);
  const shown = targets
    .filter(({ id, state }) => state !== 'unhealthy' || !nonVoters.includes(id))
    .map(({ id, state }) => `${id} ${paint(colours[state], state)}`)
    .join(', ');
  const open = failing_open && !isWaiting(report) ? ` ${paint('red', 'FAILING OPEN')}` : '';
  return ['', `load balancer https://${address}:${port}${open}: ${shown || 'no targets'}`];
}

function virtualIp({ virtual_ip: entry }: StatusReport): string[] {
  if (!entry) return [];
  return ['', `virtual IP https://${entry.address}:${entry.port}: held by ${entry.holders.join(', ') || 'no node'}`];
}

function snapshots({ snapshots }: StatusReport): string[] {
  if (!snapshots?.newest) return [];
  const { newest, size } = snapshots;
  return ['', `newest snapshot ${newest}, ${sizeIn(size ?? 0, 'KiB', Math.round)}`];
}

function drill({ restore_drill }: StatusReport, now: number): string[] {
  if (!restore_drill) return [];
  return [`last restore drill ${daysAgo(restore_drill.when, now)}, of ${restore_drill.snapshot}`];
}

function recoveryRisks({ environment, recovery }: Status, paint: Paint, columns?: number): string[] {
  if (!recovery?.risks.length) return [];
  const risks = recovery.risks.map(({ message }) => message).join(', ');
  return [
    '',
    wrap(`${paint('yellow', 'recovery risks')}: ${risks}; see \`npx quorate doctor ${environment}\``, columns),
  ];
}

/** Each cause with its fix. Its symptoms follow without one, and those of a standby are left out. */
function problems(report: Status, paint: Paint): string[] {
  const causes = report.problems.filter(({ explained_by }) => explained_by === undefined);
  const symptoms = report.problems.filter(({ explained_by }) => explained_by !== undefined && explained_by !== WAITING);
  const lines = causes.flatMap(({ code, message, fix }) => [
    `${paint(code === WAITING ? 'yellow' : 'red', code)} ${message}`,
    `  ${fix}`,
  ]);
  if (symptoms.length > 0) lines.push('', 'As a result:', ...symptoms.map(({ code, message }) => `${code} ${message}`));
  return lines.length > 0 ? ['', ...lines] : [];
}

const WAITING = 'QRT-STANDBY';

function isWaiting({ problems: [first] }: StatusReport): boolean {
  return first?.code === WAITING;
}

const COLOURS = {
  active: 'green',
  standby: 'green',
  sealed: 'yellow',
  uninitialized: 'yellow',
  removed: 'red',
  down: 'red',
  unknown: 'yellow',
} as const satisfies Record<NodeState, string>;

/** The state of a node, coloured by its health. */
export function stateCell(state: NodeState): Cell {
  return { text: state, colour: COLOURS[state] };
}

/** A line that says who paused an environment and how to resume it; none when it is not paused. */
export function pauseLine(environment: string, paused: StatusReport['paused'], paint: Paint): string[] {
  if (paused === null) return [];
  return [`${paint('yellow', 'paused')} by ${paused.by} since ${paused.since}: quorate resume ${environment}`];
}

/** The last refusal with its reason and fix, for operators who did not see it when it happened. */
export function renderRefusal({ when, who, what, reason }: Refusal): string {
  return [`last refusal ${when}, ${what} (${who}):`, ...reason.split('\n').map((line) => `  ${line}`)].join('\n');
}
