import type { FaultKind } from '../../../schema/index.js';
import { hasLeft, type ObservedNode } from '../../model/index.js';
import { CUT_OFF_CODE, DISK_FAULTS, faultProblem } from '../../node-faults.js';
import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, step, together, waitedFor, waitFor } from '../decision.js';
import { loadTime } from '../gate.js';
import { isServing } from '../node-state.js';

/**
 * Restarts a leader that hangs. A deadlocked engine answers nothing but remains the Raft leader, so that no other node
 * is elected (docs/engine-notes.md). It is restarted only if a standby answers, which shows that not the whole computer
 * is slow, and only once per operation, like any start.
 */
export function wakeLeader(ctx: PlanContext): Decision | null {
  const { custody, nodes } = ctx.observed;
  if (waitedFor(ctx, 'leader', []) < ctx.desired.timing.hang) return null;
  // The engine of a node that has left is not asked, so it only seems to hang.
  const hanging = nodes.find((node) => isUntriedHang(ctx, node) && !hasLeft(ctx.opState, node.id));
  const clusterId = 'clusterId' in custody ? custody.clusterId : '';
  if (hanging === undefined || !nodes.some((node) => isServing(node, clusterId) || missesLeader(node))) return null;
  const reason = `${hanging.id} does not answer, and no other node becomes the leader`;
  return step('initialize', { type: 'wake', node: hanging.id, ifHung: true }, reason);
}

/**
 * Restarts a deadlocked leader that still passes its health checks, which need no storage. A failed login alone may be
 * due to this host's network, so the standbys have to miss the leader too.
 */
export function wakeActiveNode(ctx: PlanContext): Decision | null {
  const { cluster, nodes } = ctx.observed;
  if (cluster?.loginFailure?.kind !== 'failed') return null;
  const { active, clusterId } = cluster;
  if (waitedFor(ctx, 'leader', [active]) < ctx.desired.timing.hang) return null;
  if (recordOf(ctx, active).startAskedAt !== null) return null;
  const others = nodes.filter(({ id }) => id !== active);
  if (!others.some(missesLeader) || others.some((node) => isServing(node, clusterId))) return null;
  const reason = `${active} is active, but answers neither a login nor its standbys`;
  return step('preflight', { type: 'wake', node: active, ifHung: true }, reason);
}

/** Restarts a member that hangs after another node was elected: otherwise it would stay a voter that never votes. */
export function wakeMember(ctx: PlanContext, silent: readonly string[]): Decision | null {
  if (waitedFor(ctx, 'unsealed', silent) < ctx.desired.timing.hang + loadTime(ctx)) return null;
  const hanging = silent.find((id) => isUntriedHang(ctx, nodeOf(ctx, id)));
  if (hanging === undefined) return null;
  return step('join', { type: 'wake', node: hanging }, `${hanging} does not answer although its engine runs`);
}

/** Restarts members that have no cluster port, because it was taken when they started, and so get no log. */
export function wakeDeaf(ctx: PlanContext, nodes: readonly string[]): Decision | null {
  const deaf = nodes.filter((id) => {
    const isDeaf = !ctx.live.has(id) && hasFault(ctx, id, 'port');
    return isDeaf && recordOf(ctx, id).startAskedAt === null;
  });
  const reason = (node: string) =>
    `${node} has no cluster port and does not replicate: it opens the port when it starts`;
  return together('join', deaf, (node) => ({ type: 'wake', node }), reason);
}

/**
 * Restarts a member that answers as a standby and gets no log for a reason that its agent does not know: its connections
 * may hang. If that does not help, something outside keeps the log away.
 */
export function wakeStandingStill(ctx: PlanContext, missing: readonly string[]): Decision | null {
  if (waitedFor(ctx, 'live', missing) < ctx.desired.timing.contact) return null;
  const still = missing.find((id) => {
    const { report } = nodeOf(ctx, id);
    const runs = report?.process === 'running' && report.sealed === false && report.removed !== true;
    const helps = !hasFault(ctx, id, 'port-taken') && recordOf(ctx, id).startAskedAt === null;
    return runs && helps && ctx.members.has(id);
  });
  if (still === undefined) return null;
  return step(
    'confirm',
    { type: 'wake', node: still },
    `${still} answers, but does not replicate: a restart connects it again`,
  );
}

/** How long a disk that hangs or rejects writes may take to come back, milliseconds. Waiting longer has not helped. */
const DISK_BACK = 20_000;

/** What is to be done while disks of these nodes fail: wait for a moment, then name them. Null when none does. */
export function awaitDisks(ctx: PlanContext, nodes: readonly string[]): Decision | null {
  const failing = nodes.flatMap((id) => {
    const fault = nodeOf(ctx, id).report?.faults.find(({ kind }) => DISK_FAULTS.includes(kind));
    return fault ? [{ id, ...faultProblem(fault, { id }, ctx.desired.environment, ctx.leader !== null) }] : [];
  });
  const [first] = failing;
  if (first === undefined) return null;
  const ids = failing.map(({ id }) => id);
  const joined = (what: 'message' | 'fix') => [...new Set(failing.map((problem) => problem[what]))].join(' ');
  return waitFor(ctx, {
    phase: 'join',
    until: 'live',
    nodes: ids,
    reason: `${list(ids)}: the disk takes no writes, and the engine continues when it does`,
    patience: DISK_BACK,
    late: () => held(first.code, `${joined('message')}.`, joined('fix')),
  });
}

/** Whether the node's agent reports this fault. */
export function hasFault(ctx: PlanContext, id: string, fault: FaultKind): boolean {
  return nodeOf(ctx, id).report?.faults.some(({ kind }) => kind === fault) === true;
}

/** Whether its engine ends whenever it is started, because of its data. */
export function isDamaged(ctx: PlanContext, id: string): boolean {
  const { report } = nodeOf(ctx, id);
  return report?.hasData === true && report.healthCode === null && hasFault(ctx, id, 'data');
}

/** Whether an engine of the last known members runs and answers nothing. */
export function memberHangs(ctx: PlanContext): boolean {
  const { opState, observed } = ctx;
  return observed.nodes.some((node) => hangs(ctx, node) && opState.lastServers.some(({ id }) => id === node.id));
}

function missesLeader({ report }: ObservedNode): boolean {
  return report?.healthCode === CUT_OFF_CODE;
}

function isUntriedHang(ctx: PlanContext, node: ObservedNode): boolean {
  return hangs(ctx, node) && recordOf(ctx, node.id).startAskedAt === null;
}

/** An engine with damaged data also runs without answering, for a moment after each start. */
function hangs(ctx: PlanContext, { id, report }: ObservedNode): boolean {
  const isSilent = report?.process === 'running' && report.hasData && report.healthCode === null;
  return isSilent && !report.certificateExpired && !isDamaged(ctx, id);
}
