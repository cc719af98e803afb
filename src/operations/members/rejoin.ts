import type { PlanContext } from '../../cluster/index.js';
import {
  assertLed,
  assertOneVersion,
  canLoseVote,
  contextOnceLed,
  contextOnceSettled,
  converge,
  isBack,
  NO_NODE_RECORD,
  readPlanContext,
  remember,
} from '../../cluster/index.js';
import { deployCommand, isStep, QuorateError } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { removal } from './remove.js';

/** A node that is a member again. */
export interface RejoinedMember {
  readonly node: string;
  readonly voters: readonly string[];
}

/**
 * Removes a node, wipes its data and lets it join again: for a node that was removed and still has its data, or whose
 * data is damaged. An empty node only joins.
 */
export function rejoinJob(node: string): Preparation<RejoinedMember> {
  return async (context, interrupted): Promise<Job<RejoinedMember>> => {
    const planContext = await contextOnceSettled(context, node);
    assertLed(planContext);
    assertOneVersion(planContext);
    const { voters, live } = planContext;
    const isIn = voters.includes(node) && live.has(node);
    const out = removal(node, 'it comes back with another log, as another member');
    const wasBegun = ({ step }: JobStep) => interrupted.some((record) => isStep(record, step));
    // A removal begins by taking the node's traffic away, so it may be without traffic and still have its old data.
    const hasComeAfresh = wasBegun(joining(node)) || (!isBack(planContext, node) && !wasBegun(out));
    // An earlier run was interrupted after the node got its vote: at most its traffic is missing.
    if (isIn && hasComeAfresh) return { steps: [joining(node)], conclude: async (ctx) => await rejoined(ctx, node) };
    const report = assertMayRejoin(planContext, node);
    const steps: JobStep[] = [];
    if (planContext.members.has(node)) steps.push(out);
    if (report.hasData) steps.push(wipe(node));
    return { steps: [...steps, joining(node)], conclude: async (ctx) => await rejoined(ctx, node) };
  };
}

/** Lets an empty node join; one with data is refused, because nobody can tell whose data that is. */
export function joinJob(node: string): Preparation<RejoinedMember> {
  return async (context): Promise<Job<RejoinedMember>> => {
    const planContext = await contextOnceLed(context);
    assertLed(planContext);
    assertOneVersion(planContext);
    if (!planContext.members.has(node) && assertMayRejoin(planContext, node).hasData) throw oldData(planContext, node);
    const steps = isBack(planContext, node) ? [] : [joining(node)];
    return { steps, conclude: async (ctx) => await rejoined(ctx, node) };
  };
}

function wipe(node: string): JobStep {
  return {
    step: { type: 'wipe', nodes: [node] },
    reason: 'a node cannot rejoin with the data of an earlier membership',
    run: async (ctx) => {
      await (await ctx.access.platform.agent(node)).wipe();
      // Forgets everything about its earlier membership, except that it was removed.
      await remember(ctx, (opState) => {
        const { absentSince = null, absentSeenAt = null } = opState.nodes[node] ?? {};
        return { ...opState, nodes: { ...opState.nodes, [node]: { ...NO_NODE_RECORD, absentSince, absentSeenAt } } };
      });
    },
  };
}

function joining(node: string): JobStep {
  return {
    step: { type: 'let-join', node },
    reason: 'it joins empty, catches up, is verified, gets its vote and then its traffic',
    run: async (ctx) => void (await converge(ctx)),
  };
}

async function rejoined(context: Parameters<Preparation<RejoinedMember>>[0], node: string): Promise<RejoinedMember> {
  const { voters } = await readPlanContext(context);
  return { node, voters };
}

function assertMayRejoin(planContext: PlanContext, node: string) {
  const { desired, observed, voters, live } = planContext;
  const { environment } = desired;
  if (!desired.nodes.some(({ id }) => id === node)) {
    throw new QuorateError(
      'QRT-NOT-DESIRED',
      `${node} is not a node of the stack, whose nodes are ${desired.nodes.map(({ id }) => id).join(', ')}`,
      `\`quorate status ${environment}\` lists the nodes. Nothing was changed.`,
    );
  }
  const report = observed.nodes.find(({ id }) => id === node)?.report;
  if (!report) {
    throw new QuorateError(
      'QRT-NODE-UNREACHABLE',
      `${node} does not answer, and only its own agent can wipe its data`,
      `If its machine is gone, deploy: ${deployCommand(environment)} creates another.`,
    );
  }
  if (voters.includes(node) && live.has(node) && !canLoseVote(planContext, node)) {
    throw new QuorateError(
      'QRT-QUORUM-AT-RISK',
      `${node} is one of ${voters.length} voters and serves: while it is away fewer than three would be live`,
      `Replace its machine instead, which joins the new one first: ${deployCommand(environment)} after a change of the image, or with Terraform's -replace.`,
    );
  }
  return report;
}

function oldData({ desired }: PlanContext, node: string): QuorateError {
  return new QuorateError(
    'QRT-OLD-DATA',
    `${node} is not a member, and cannot join with the Raft data of its earlier membership`,
    `Wipe it and join it again: quorate node rejoin ${desired.environment} ${node}.`,
  );
}
