import {
  NO_NODE_RECORD,
  type NodeRecord,
  type Observed,
  type ObservedNode,
  type OperationState,
  type RaftServer,
} from '../model/index.js';
import type { PlanContext } from './context.js';
import { type Decision, waitKey } from './decision.js';
import { isInSync, lagOf } from './gate.js';
import { isRemovalConfirmed } from './quorum.js';

/**
 * Notes what an observation shows: since when a node has been a member, in sync, or missing from the configuration.
 * Pure; the caller saves the result when it differs.
 */
export function noteObservation(observed: Observed, now: number): OperationState {
  const opState = noteHook(observed);
  const membership = observed.cluster?.membership ?? null;
  if (membership === null || countActive(observed) > 1) return opState;
  const servers = new Map(membership.servers.map((server) => [server.id, server]));
  const ids = new Set([...Object.keys(opState.nodes), ...servers.keys(), ...observed.nodes.map((node) => node.id)]);
  const nodes: Record<string, NodeRecord> = {};
  for (const id of [...ids].sort()) {
    const node = observed.nodes.find((candidate) => candidate.id === id);
    nodes[id] = noteNode(opState.nodes[id] ?? NO_NODE_RECORD, servers.get(id), node, observed, now);
  }
  return { ...opState, nodes, lastServers: membership.servers };
}

function noteHook({ opState, hook }: Observed): OperationState {
  if (hook?.state === 'passed') return { ...opState, hookDoneFor: hook.rollout };
  return hook?.state === 'failed' ? { ...opState, hookFinding: hook.finding } : opState;
}

function noteNode(
  record: NodeRecord,
  server: RaftServer | undefined,
  node: ObservedNode | undefined,
  observed: Observed,
  now: number,
): NodeRecord {
  const inSync = server !== undefined && node !== undefined && isInSync(node, observed);
  const member = server !== undefined;
  return {
    ...record,
    memberSince: member ? (record.memberSince ?? now) : null,
    nearest: member ? nearestOf(record, node, observed, now) : null,
    silentSince: isSilent(node) ? (record.silentSince ?? now) : null,
    inSyncSince: inSync ? (record.inSyncSince ?? now) : null,
    absentSince: member ? null : (record.absentSince ?? now),
    absentSeenAt: member ? null : now,
  };
}

/** The lag has to shrink by a tenth to count as progress, so that a node that lags forever makes none. */
const PROGRESS = 0.9;

function nearestOf(record: NodeRecord, node: ObservedNode | undefined, observed: Observed, now: number) {
  const lag = node === undefined ? null : lagOf(node, observed);
  if (lag === null) return record.nearest;
  return record.nearest === null || lag < record.nearest.lag * PROGRESS ? { lag, at: now } : record.nearest;
}

/** Whether a configured engine does not answer although its agent does: it ends whenever it is started, or hangs. */
function isSilent(node: ObservedNode | undefined): boolean {
  return node?.report != null && node.report.healthCode === null && node.configuration !== 'none';
}

/** How many nodes say that they lead this cluster: two until the old leader notices that it was replaced. */
export function countActive(observed: Observed): number {
  const clusterId = observed.cluster?.clusterId;
  const current = observed.nodes.filter(({ id }) => !observed.opState.stale.includes(id));
  return current.filter(({ report }) => report?.healthCode === 200 && report.clusterId === clusterId).length;
}

/** Notes a decision before its steps run: since when the plan waits for the same thing, and which nodes converged. */
export function noteDecision(ctx: PlanContext, decision: Decision): OperationState {
  const { wanted, now, bootstrapping, observed } = ctx;
  const known = bootstrapping || observed.cluster?.membership == null ? ctx.opState.established : oldSet(ctx);
  const opState = { ...ctx.opState, established: known };
  if (decision.kind === 'nothing') {
    const peakVoters = Math.max(opState.peakVoters, ctx.voting.length);
    return { ...opState, waiting: null, established: wanted, peakVoters, rollback: null, returnTo: null };
  }
  // The operator has been told that the rollback is impossible, and has to decide again.
  if (decision.kind !== 'steps') return ctx.noWayBack === null ? opState : { ...opState, rollback: null };
  const wait = decision.steps[0].step;
  if (wait.type !== 'wait') return { ...opState, waiting: null };
  const key = waitKey(wait.until, wait.nodes);
  return opState.waiting?.key === key ? opState : { ...opState, waiting: { key, since: now } };
}

/**
 * The nodes that a rollback would return to: those of the last converged plan. As long as no new node has joined, this
 * leaves out nodes that an unfinished scale-down has removed permanently.
 */
function oldSet({ established, servers, members, desired, opState }: PlanContext): readonly string[] {
  if (servers.length === 0 || servers.some(({ id }) => !established.includes(id))) return established;
  const asked = desired.nodes.map(({ id }) => id);
  const { confirmation } = desired.timing;
  return established.filter(
    (id) => members.has(id) || asked.includes(id) || !isRemovalConfirmed(opState, id, confirmation),
  );
}
