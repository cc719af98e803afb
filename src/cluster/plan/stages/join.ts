import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, type DraftStep, held, type Stage, together, waitFor } from '../decision.js';
import { isRollout } from '../rollout.js';
import { type NonMember, outsiderState } from './non-member.js';
import { unsealOrHold } from './unseal.js';

/** The step that joins one node to the current leader. */
export function joinStep(ctx: PlanContext, node: string, leader: string): DraftStep {
  const { nonVoters } = ctx.capabilities;
  const how = nonVoters
    ? 'as a non-voter'
    : ctx.bootstrapping
      ? 'as the cluster is initialized'
      : 'held back by the stabilization time';
  return {
    step: { type: 'join', node, leader, nonVoter: nonVoters },
    phase: 'join',
    reason: `${node} is new, empty and closed to clients; it joins ${how}`,
    parallel: 'join',
  };
}

/** Prepares wanted nodes that are not members: they have to be configured, running and empty. */
export const prepareOutsiders: Stage = (ctx) => {
  const { unconfigured, stopped, leftover, foreign } = sort(ctx);
  const configured = together(
    'join',
    unconfigured,
    (node) => ({ type: 'configure', node }),
    (node) => `${node} needs its peers and its seal configured before it joins`,
  );
  if (configured !== null) return configured;
  const started = together(
    'join',
    stopped,
    (node) => ({ type: 'start', node }),
    (node) => `the engine of ${node} is stopped`,
  );
  if (started !== null) return started;
  if (foreign.length > 0) return foreignData(foreign);
  return together(
    'join',
    leftover,
    (node) => ({ type: 'reset', node, member: false }),
    (node) => `${node} holds data of an earlier membership, and cannot rejoin with it`,
  );
};

/** Lets prepared nodes join: in a rollout all together, to keep the risk window short; else each as soon as it can. */
export const join: Stage = (ctx) => {
  const leader = ctx.leader;
  if (leader === null) return null;
  const { ready, pending, joining, unreachable, silent } = sort(ctx);
  const away = [...unreachable, ...silent];
  const together = isRollout(ctx) || ctx.bootstrapping;
  if (away.length > 0 && together) return awaitNodes(ctx, away);
  const [first, ...rest] = joinBatch(ctx, ready).map((id) => joinStep(ctx, id, leader));
  if (first !== undefined) return { kind: 'steps', steps: [first, ...rest] };
  if (pending.length > 0) return unsealOrHold(ctx, joinBatch(ctx, pending));
  if (joining.length > 0) return awaitNodes(ctx, joining);
  return null;
};

/**
 * Only one node at a time on engines with non-voters. When two are added to OpenBao's list of non-voters or taken off
 * it at the same time, one of them can get lost, and that joiner votes at once (measured with 2.5.5).
 */
export function joinBatch({ capabilities }: PlanContext, nodes: readonly string[]): readonly string[] {
  return capabilities.nonVoters ? nodes.slice(0, 1) : nodes;
}

function sort(ctx: PlanContext): Readonly<Record<NonMember, readonly string[]>> {
  const sorted: Record<NonMember, string[]> = {
    unreachable: [],
    unconfigured: [],
    stopped: [],
    silent: [],
    leftover: [],
    foreign: [],
    pending: [],
    joining: [],
    ready: [],
  };
  for (const id of ctx.wanted) {
    if (!ctx.members.has(id)) sorted[outsiderState(ctx, id)].push(id);
  }
  return sorted;
}

function awaitNodes(ctx: PlanContext, nodes: readonly string[]): Decision {
  return waitFor(ctx, {
    phase: 'join',
    until: 'agent',
    nodes,
    reason: `no node joins before all answer; missing: ${list(nodes)}`,
    patience: ctx.desired.timing.gate,
    late: () =>
      held(
        'QRT-GATE-FAILED',
        `A new node never became ready to join: ${nodes.map((id) => lastSeen(ctx, id)).join('; ')}. No old node was touched.`,
        `Check \`quorate logs ${ctx.desired.environment} ${nodes[0]}\`, correct the image, and deploy again.`,
      ),
  });
}

function lastSeen(ctx: PlanContext, id: string): string {
  const { machine, report } = nodeOf(ctx, id);
  if (report === null) return `${id} does not answer, its machine is ${machine}`;
  const asked = recordOf(ctx, id).joinAskedAt === null ? '' : ', asked to join';
  return `${id} has its engine ${report.process}${asked}${report.lastError === null ? '' : ` (${report.lastError})`}`;
}

function foreignData(nodes: readonly string[]): Decision {
  return held(
    'QRT-FOREIGN-DATA',
    `There is raft data on ${list(nodes)} that this cluster knows nothing of: expected an empty node.`,
    'Replace the machine, or wipe it: quorate node rejoin ENV NODE.',
  );
}
