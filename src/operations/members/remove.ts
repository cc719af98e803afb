import type { JobContext } from '../../cluster/index.js';
import {
  assertLed,
  assertOneVersion,
  awaitContext,
  contextOnceSettled,
  isProvenDead,
  isRemovalConfirmed,
  noteBeforeStep,
  OpStateStore,
  type PlanContext,
  type Quorum,
  quorumOf,
  remember,
  remove,
  SilentNodes,
  toleranceOf,
  whoServes,
} from '../../cluster/index.js';
import { deployCommand, isStep, QuorateError } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';

const CONFIRMATION_MS = 30_000;

/** The cluster after a removal. */
export interface RemovedMember {
  readonly removed: string;
  readonly voters: readonly string[];
  readonly quorum: number;
  readonly tolerance: number;
}

/**
 * Removes a member that the cluster is better off without: a dead peer, or one without a vote.
 *
 * @param lost whether the operator says that this node, which cannot be reached, will not come back (law 9)
 */
export function removeJob(node: string, lost: boolean): Preparation<RemovedMember> {
  return async (context, interrupted): Promise<Job<RemovedMember>> => {
    const observed = await contextOnceSettled(context, node);
    const opState = lost
      ? { ...observed.opState, declaredLost: [...observed.opState.declaredLost, node] }
      : observed.opState;
    const planContext = { ...observed, opState, observed: { ...observed.observed, opState } };
    const leader = assertLed(planContext);
    assertOneVersion(planContext);
    const out = lost
      ? removal(node, 'the operator confirmed that it will not come back')
      : removal(node, 'a dead member still counts towards the quorum');
    const isOut = !planContext.members.has(node) && interrupted.some((step) => isStep(step, out.step));
    // The machine of a former member is not destroyed while it is silent (law 18).
    const isSilent = planContext.observed.nodes.some(({ id, machine }) => id === node && machine === 'unknown');
    const isFormer = lost && isSilent && !isOut && !planContext.members.has(node);
    const after = isOut || isFormer ? afterRemoval(planContext, node) : assertMayBeRemoved(planContext, node, leader);
    return {
      steps: [...(lost ? [declareLost(node)] : []), ...(isFormer ? [] : [out])],
      conclude: async () => ({ removed: node, ...after, tolerance: Math.max(0, after.tolerance) }),
    };
  };
}

/** Takes the node out of the Raft configuration and reads twice that it is gone: autopilot can undo it (law 2). */
export function removal(node: string, reason: string): JobStep {
  return {
    step: { type: 'remove', node },
    reason,
    run: async (ctx) => {
      await ctx.access.platform
        .agent(node)
        .then((agent) => agent.setAdmitted(false))
        .catch(() => undefined);
      await remember(ctx, (opState) => noteBeforeStep(opState, { type: 'remove', node }, Date.now()));
      await remove(ctx, node);
      await confirmRemoval(ctx, node);
    },
  };
}

/** The step that records the operator's word that a node will not come back. */
export function declareLost(node: string): JobStep {
  return {
    step: { type: 'declare-lost', node },
    reason: 'an unreachable node may still run: only the operator can declare it lost',
    run: (ctx) =>
      remember(ctx, (opState) => ({ ...opState, declaredLost: [...new Set([...opState.declaredLost, node])] })),
  };
}

async function confirmRemoval(ctx: JobContext, node: string): Promise<void> {
  const memory = new OpStateStore(ctx.access.store);
  await awaitContext(ctx, {
    what: `not list ${node} in two consecutive reads`,
    deadlineMs: CONFIRMATION_MS,
    last: whoServes,
    seen: async ({ opState, members, desired }) => {
      await memory.write(opState);
      return !members.has(node) && isRemovalConfirmed(opState, node, desired.timing.confirmation) ? true : undefined;
    },
  });
}

/** The voters after a removal, with their quorum and tolerance. */
type AfterRemoval = Omit<Quorum, 'voters'> & { readonly voters: readonly string[] };

/**
 * Checks that this removal costs the cluster neither its quorum nor any tolerance of failures.
 *
 * @throws QuorateError `QRT-NOT-A-MEMBER`, `QRT-QUORUM-AT-RISK`, `QRT-TOLERANCE-AT-RISK` or `QRT-NODE-UNREACHABLE`
 */
export function assertMayBeRemoved(planContext: PlanContext, node: string, leader: string): AfterRemoval {
  const { members, voters, live, observed, desired } = planContext;
  if (!members.has(node)) throw notAMember(planContext, node);
  const after = afterRemoval(planContext, node);
  if (!voters.includes(node)) return after;
  const alive = voters.filter((id) => live.has(id)).length;
  const before = { quorum: quorumOf(voters.length), tolerance: toleranceOf(voters.length, alive) };
  if (after.tolerance < 0 || node === leader) {
    throw new QuorateError(
      'QRT-QUORUM-AT-RISK',
      node === leader
        ? `${node} is the leader, and the leader cannot be removed`
        : `without ${node} there would be ${after.tolerance + after.quorum} live of ${after.voters.length} voters, and ${after.quorum} are needed`,
      node === leader
        ? `Move leadership first: quorate node step-down ${desired.environment}.`
        : `Bring back the voters that are down: ${deployCommand(desired.environment)}.`,
    );
  }
  if (after.tolerance < before.tolerance) {
    throw new QuorateError(
      'QRT-TOLERANCE-AT-RISK',
      `${node} is a live voter: without it ${failures(after.tolerance)} instead of ${failures(before.tolerance)}`,
      'For fewer nodes, change `nodes` in the stack and deploy. For a new machine, replace this one: the new one joins first.',
    );
  }
  const known = observed.nodes.find(({ id }) => id === node);
  const gone = known === undefined || isProvenDead(known, observed) || known.report !== null;
  if (live.has(node) || gone) return after;
  throw new SilentNodes(
    [node],
    `${node} cannot be reached, and its machine is not known to have stopped: it may still serve`,
    `Make sure that it is off and stays off, then confirm it: quorate node remove ${desired.environment} ${node} --lost.`,
  );
}

/** The voters without this node, with their quorum and tolerance. */
function afterRemoval({ voters, live }: PlanContext, node: string): AfterRemoval {
  const left = voters.filter((id) => id !== node);
  const alive = left.filter((id) => live.has(id)).length;
  return { voters: left, quorum: quorumOf(left.length), tolerance: toleranceOf(left.length, alive) };
}

function failures(tolerance: number): string {
  return tolerance === 1 ? '1 node may fail' : `${Math.max(0, tolerance)} nodes may fail`;
}

function notAMember({ members, desired }: PlanContext, node: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-A-MEMBER',
    `${node} is not in the Raft configuration; members are ${[...members].join(', ')}`,
    `\`quorate node peers ${desired.environment}\` lists them. Nothing was changed.`,
  );
}
