import { compareVersions } from '../../schema/index.js';
import type { NodeReport, Observed, ObservedNode } from '../model/index.js';
import { nodeOf, type PlanContext, recordOf } from './context.js';
import { formerSeal, sealInForce } from './seal-change.js';

/** Whether a node is trusted (law 5): a new one only if a write through it succeeded, and it serves in sync now. */
export function isTrusted(ctx: PlanContext, id: string): boolean {
  if (ctx.established.includes(id)) return true;
  return recordOf(ctx, id).writeProvenAt !== null && ctx.live.has(id) && isInSync(nodeOf(ctx, id), ctx.observed);
}

/** Why a new node fails the trust gate permanently; null while it can still pass. */
export function findingOf(ctx: PlanContext, id: string): string | null {
  const record = recordOf(ctx, id);
  if (record.gateFailure !== null) return record.gateFailure;
  if (hasArrived(ctx, id)) return null;
  const { report } = nodeOf(ctx, id);
  if (report === null) return silent(ctx, id) ?? overdue(ctx, id);
  return mismatch(ctx, id, report) ?? selfRemoved(ctx, id) ?? silent(ctx, id) ?? overdue(ctx, id);
}

/**
 * What is wrong with the new nodes once one of them has failed the gate; empty before. They pass it together, so a
 * healthy one runs out of time while it waits for a faulty one, and is not named then.
 */
export function findingsOf(ctx: PlanContext): readonly string[] {
  const failed = ctx.newcomers.filter((id) => findingOf(ctx, id) !== null);
  if (failed.length === 0) return [];
  const faulty = ctx.newcomers.filter((id) => !hasArrived(ctx, id) && !isWaiting(ctx, id));
  const named = [failed.filter((id) => !isWaiting(ctx, id)), faulty].find((ids) => ids.length > 0) ?? failed;
  return named.map((id) => `${id}: ${findingOf(ctx, id) ?? lastState(ctx, id)}`);
}

/** Whether a node serves in sync, and nothing but the time speaks against it. */
function isWaiting(ctx: PlanContext, id: string): boolean {
  const isHealthy = ctx.live.has(id) && isInSync(nodeOf(ctx, id), ctx.observed);
  return isHealthy && [null, overdue(ctx, id)].includes(findingOf(ctx, id));
}

function hasArrived(ctx: PlanContext, id: string): boolean {
  const { report } = nodeOf(ctx, id);
  const proven = recordOf(ctx, id).writeProvenAt !== null;
  const isPlaced = ctx.voters.includes(id) || (ctx.following.includes(id) && ctx.members.has(id));
  return isPlaced && proven && report?.admitted === true;
}

/** How a node differs from the image and the cluster that the stack asks for; checked before the join and after it. */
function mismatch(ctx: PlanContext, id: string, report: NodeReport): string | null {
  const { engine, seal } = ctx.desired;
  // Members change their seal only once they are trusted. Other nodes need a seal with which they can join.
  const former = ctx.members.has(id) || seal === 'shamir' ? formerSeal(ctx) : null;
  const seals = [seal, sealInForce(ctx), former, recordOf(ctx, id).sealAsked];
  if (report.release !== null && report.release.name !== engine.name) {
    return `its image holds ${report.release.name}, expected ${engine.name}`;
  }
  const version = report.version ?? report.release?.version ?? null;
  if (version !== null && compareVersions(version, engine.version) !== 0) {
    return `it runs version ${version}, expected ${engine.version}`;
  }
  // A node with an older configuration may have the former seal: it is restarted with the new one.
  const isCurrent = nodeOf(ctx, id).configuration === 'current';
  if (isCurrent && report.sealType !== null && !seals.includes(report.sealType)) {
    return `its seal is ${report.sealType}, expected ${seal}`;
  }
  const expected = ctx.observed.cluster?.clusterId ?? null;
  if (report.clusterId !== null && expected !== null && report.clusterId !== expected) {
    return `it belongs to cluster ${report.clusterId}, expected ${expected}`;
  }
  return null;
}

/** Finds an engine that its agent has to restart again and again: waiting longer does not help. */
function silent(ctx: PlanContext, id: string): string | null {
  const { silentSince } = recordOf(ctx, id);
  const { report } = nodeOf(ctx, id);
  const { silence } = ctx.desired.timing;
  if (report === null || silentSince === null || ctx.now - silentSince <= silence) return null;
  return `its engine is ${report.process} and has been silent for ${silence / 1000} s${withReason(report)}`;
}

/** Finds a joiner that continues taking itself for removed although it was wiped for that (`renewSelfRemoved`). */
function selfRemoved(ctx: PlanContext, id: string): string | null {
  const { resetAskedAt } = recordOf(ctx, id);
  const gate = gateTime(ctx);
  const removed = ctx.members.has(id) && nodeOf(ctx, id).report?.removed === true;
  if (!removed || resetAskedAt === null || ctx.now - resetAskedAt <= gate) return null;
  return `it reports that it was removed; wiping it did not fix that within ${Math.round(gate / 1000)} s (Vault's issue 32099: the machine replays the log too slowly, so use a faster or less busy one)`;
}

/** Finds a member that ran out of time before it passed the gate; the finding has the last state seen. */
function overdue(ctx: PlanContext, id: string): string | null {
  if (!isLate(ctx, id)) return null;
  return `it did not pass verification within ${Math.round(gateTime(ctx) / 1000)} s: ${lastState(ctx, id)}`;
}

/**
 * Whether a member ran out of time at its gate. The time starts again whenever the node comes nearer to the leader, and
 * when its test write succeeds: the remaining steps are the deploy's, which may be slow.
 */
export function isLate(ctx: PlanContext, id: string): boolean {
  const { memberSince, nearest, writeProvenAt } = recordOf(ctx, id);
  if (memberSince === null) return false;
  return ctx.now - Math.max(memberSince, nearest?.at ?? memberSince, writeProvenAt ?? memberSince) > gateTime(ctx);
}

function lastState(ctx: PlanContext, id: string): string {
  const node = nodeOf(ctx, id);
  const { report } = node;
  if (report === null) return `its agent cannot be reached (machine ${node.machine})`;
  if (report.process !== 'running') return `its engine is ${report.process}${withReason(report)}`;
  if (report.sealed === null) return `its engine does not respond${withReason(report)}`;
  if (report.sealed) return `it is sealed${withReason(report)}`;
  const lag = lagOf(node, ctx.observed);
  if (!isInSync(node, ctx.observed)) return `it is ${lag ?? 'an unknown number of'} entries behind the leader`;
  if (report.admitted && isTrusted(ctx, id)) return `it has no vote yet (load balancer target: ${node.target})`;
  if (ctx.live.has(id)) return 'it is healthy and in sync now';
  return `its health code is ${report.healthCode ?? 'unknown'}`;
}

function withReason(report: NodeReport): string {
  return report.lastError === null ? '' : ` (${report.lastError})`;
}

/**
 * How much longer than a snapshot a joiner may take for the same data: it writes what a snapshot only reads, to its log
 * and to its storage, while other joiners do the same.
 */
const LOADS = 5;

/**
 * How long a new node may stay untrusted without coming nearer to the leader, milliseconds: the gate time of the
 * settings plus the time to load all data, which is estimated from the last snapshot.
 */
export function gateTime(ctx: PlanContext): number {
  return ctx.desired.timing.gate + loadTime(ctx);
}

/** How long an engine may take to read all of its data, milliseconds. */
export function loadTime({ opState, observed }: PlanContext): number {
  const { from, to } = opState.snapshotTime ?? { from: 0, to: 0 };
  const before = to === null ? 0 : to - from;
  const scheduled = observed.nodes.map(({ report }) => report?.snapshotTime ?? 0);
  return LOADS * Math.max(before, ...scheduled);
}

/** Entries that a node may be behind and still count as in sync, whatever the size of the log. */
const SLACK_ENTRIES = 100;
const SLACK_SHARE = 0.01;

/** Log entries that a node is behind the leader, or null when either index is not known. */
export function lagOf(node: ObservedNode, observed: Observed): number | null {
  const index = node.report?.appliedIndex ?? null;
  if (index === null || observed.cluster === null) return null;
  return Math.max(0, observed.cluster.appliedIndex - index);
}

/** Whether a node's own applied index is close enough to the leader's (law 5). */
export function isInSync(node: ObservedNode, observed: Observed): boolean {
  const lag = lagOf(node, observed);
  if (lag === null || observed.cluster === null) return false;
  return lag <= Math.max(SLACK_ENTRIES, SLACK_SHARE * observed.cluster.appliedIndex);
}
