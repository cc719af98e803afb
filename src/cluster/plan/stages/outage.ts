import type { ObservedNode } from '../../model/index.js';
import { DISK_FAULTS } from '../../node-faults.js';
import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, type Stage, step, together, waitedFor, waitFor } from '../decision.js';
import { outageCause } from '../outage-cause.js';
import { isLeftBehind, takesShares } from '../seal-change.js';
import { possibleLeaders, unknownLeader } from '../unanswered.js';
import { configureFallen, startFallen } from './configuration.js';
import { unsealOrHold } from './unseal.js';
import { memberHangs, wakeDeaf, wakeLeader } from './wake.js';

/** With no active node, starts and unseals nodes with data, then waits: membership cannot change without a leader. */
export const endOutage: Stage = (ctx) => {
  const { observed, opState } = ctx;
  const { custody } = observed;
  if (observed.cluster !== null) return null;
  const holders = observed.nodes.filter(({ report }) => report?.hasData === true && report.removed !== true);
  const stopped = holders
    .filter(({ id, report }) => report?.process === 'stopped' && recordOf(ctx, id).startAskedAt === null)
    .map(({ id }) => id);
  const start = together(
    'initialize',
    stopped,
    (node) => ({ type: 'start', node }),
    (node) => `no node is active and the engine of ${node} is stopped`,
  );
  if (start !== null) return start;
  const configured = configureFallen(ctx, idsOf(holders)) ?? startFallen(ctx, idsOf(holders));
  if (configured !== null) return configured;
  const closed = holders.find((node) => custody.state === 'reply' && custody.node === node.id && isClosed(node));
  if (closed !== undefined) {
    return step('initialize', { type: 'open', node: closed.id }, `${closed.id} is initialized and may serve`);
  }
  const sealed = holders
    .filter(({ report }) => report?.sealed === true && (report.shares ?? 0) > 0)
    .map(({ id }) => id);
  const waiting = worthUnsealing(ctx, sealed);
  const behind = waiting.find((id) => isLeftBehind(ctx, nodeOf(ctx, id)));
  if (behind !== undefined) return followSeal(ctx, behind);
  const shared = waiting.filter((id) => takesShares(ctx, nodeOf(ctx, id).report));
  if (shared.length > 0) return unsealOrHold(ctx, shared);
  const woken = wakeDeaf(ctx, idsOf(holders)) ?? startAgain(ctx) ?? wakeLeader(ctx);
  if (woken !== null) return woken;
  const nodes = (opState.lastServers.length > 0 ? opState.lastServers : observed.nodes).map(({ id }) => id);
  // An engine that stays silent to its own agent for the whole wait serves nobody.
  const unseen = possibleLeaders(observed).filter((id) => nodeOf(ctx, id).report === null);
  if (unseen.length > 0) return awaitAnswers(ctx, unseen);
  const { fix, patience, lost } = outageCause(ctx);
  return waitFor(ctx, {
    phase: 'initialize',
    until: 'leader',
    nodes: [],
    reason: `no node is active: ${describe(observed.nodes)}`,
    // The standbys of a deadlocked leader look cut off, which is otherwise reported before `wakeLeader` has its turn.
    patience: memberHangs(ctx) ? Math.max(patience, ctx.desired.timing.hang) : patience,
    late: () =>
      held('QRT-NO-LEADER', `No node of ${list(nodes)} became active: ${describe(observed.nodes)}.`, fix, lost),
  });
};

function awaitAnswers(ctx: PlanContext, unseen: readonly string[]): Decision {
  const { fix, lost } = outageCause(ctx);
  const problem = unknownLeader(unseen, ctx.desired.environment, fix);
  return waitFor(ctx, {
    phase: 'initialize',
    until: 'leader',
    nodes: [],
    reason: problem.message,
    late: () => held(problem.code, problem.message, problem.fix, lost),
  });
}

/**
 * Unseals voters first, because they elect a leader. Other nodes may be unable to unseal, and waiting for them would
 * keep us from restarting a member that hangs.
 */
function worthUnsealing(ctx: PlanContext, sealed: readonly string[]): readonly string[] {
  const { lastServers } = ctx.opState;
  const members = sealed.filter((id) => lastServers.some((server) => server.id === id));
  const voters = members.filter((id) => lastServers.some((server) => server.id === id && server.voter));
  if (voters.length > 0 || memberHangs(ctx)) return voters;
  return members.length > 0 ? members : sealed;
}

/** Restarts a sealed node with the cluster's present seal. That is always possible, because no client is served. */
function followSeal(ctx: PlanContext, node: string): Decision {
  const { seal: to } = ctx.desired;
  const from = nodeOf(ctx, node).report?.sealType ?? '';
  const reason = `${node} waits for the seal ${from}, and the cluster is sealed by ${to}`;
  return step('initialize', { type: 'migrate-seal', node, from, to }, reason);
}

/**
 * Restarts voters that stay sealed or keep exiting, each of them once. An engine that was sealed manually uses its
 * auto-seal only when it starts, and one that exits may wait half a minute for its next attempt.
 */
function startAgain(ctx: PlanContext): Decision | null {
  if (waitedFor(ctx, 'leader', []) <= ctx.desired.timing.autoUnseal) return null;
  const stuck = ctx.opState.lastServers.filter(({ id, voter }) => {
    const { report } = nodeOf(ctx, id);
    if (!voter || !report?.hasData || report.removed === true || report.listener !== 'public') return false;
    const isSealed = report.sealed === true && (report.shares ?? 0) > 0;
    const exits =
      report.process === 'backing-off' &&
      report.faults.every(({ kind }) => kind !== 'data' && !DISK_FAULTS.includes(kind));
    return (isSealed || exits) && recordOf(ctx, id).startAskedAt === null;
  });
  return together(
    'initialize',
    stuck.map(({ id }) => id),
    (node) => ({ type: 'start', node }),
    (node) => `no node is active and ${node} has not unsealed: a restart uses its auto-seal`,
  );
}

function idsOf(nodes: readonly ObservedNode[]): readonly string[] {
  return nodes.map(({ id }) => id);
}

function isClosed({ report }: ObservedNode): boolean {
  return report?.listener === 'closed' && report.initialized === true;
}

function describe(nodes: readonly ObservedNode[]): string {
  const states = nodes.map(({ id, report, machine }) => {
    if (report === null) return `${id} does not answer (machine ${machine})`;
    const error = report.lastError === null ? '' : ` (${report.lastError})`;
    if (report.process !== 'running')
      return `${id} engine ${report.process}${report.process === 'stopped' ? '' : error}`;
    if (report.initialized === false) return `${id} empty`;
    const state = report.sealed === null ? 'engine does not answer' : 'sealed';
    if (report.sealed !== false) return `${id} ${state}${error}`;
    return `${id} health ${report.healthCode ?? 'unknown'}`;
  });
  return states.join(', ');
}
