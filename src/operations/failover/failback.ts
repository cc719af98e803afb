import {
  assertLed,
  assertOneVersion,
  contextOnceLed,
  converge,
  isTakingOver,
  list,
  type PlanContext,
  readPlanContext,
  remember,
} from '../../cluster/index.js';
import { deployCommand, isSecondary, QuorateError } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';

/** A cluster that its primary site leads again. */
export interface MovedBack {
  readonly leader: string;
  readonly voters: readonly string[];
  readonly followers: readonly string[];
}

/**
 * Gives votes and leadership back to the primary site, by one planned move that loses nothing.
 *
 * @throws QuorateError `QRT-NOT-FAILED-OVER`, `QRT-NO-LEADER`, `QRT-NODE-UNREACHABLE` while a node of the primary site
 * does not answer, `QRT-NODE-COUNT` when the stack has fewer nodes there than vote now
 */
export const backJob: Preparation<MovedBack> = async (context, interrupted): Promise<Job<MovedBack>> => {
  const planContext = await contextOnceLed(context);
  const { opState, following, voters } = planContext;
  const isBegun = !opState.secondLeads && (interrupted.length > 0 || following.some((id) => voters.includes(id)));
  if (!isBegun) assertMayMove(planContext);
  return {
    steps: isBegun ? [MOVE] : [FOLLOW, TURN, MOVE],
    conclude: async (ctx) => {
      const after = await readPlanContext(ctx);
      return { leader: assertLed(after), voters: after.voters, followers: after.following };
    },
  };
};

const FOLLOW: JobStep = {
  step: { type: 'let-first-place-follow' },
  reason: 'its nodes are wiped if they have data from before the failover, join empty, and are verified',
  run: async (ctx) => void (await converge(ctx)),
};

const TURN: JobStep = {
  step: { type: 'note-first-place' },
  reason: 'from here on a deploy finishes the move, too',
  run: async (ctx) => {
    const planContext = await readPlanContext(ctx);
    assertAnswer(planContext, (id) => planContext.live.has(id));
    await remember(ctx, (opState) => ({ ...opState, secondLeads: false }));
  },
};

const MOVE: JobStep = {
  step: { type: 'move-to-first-place' },
  reason: 'its nodes get traffic and votes, the others lose theirs, and leadership moves once',
  run: async (ctx) => void (await converge(ctx)),
};

function assertMayMove(planContext: PlanContext): void {
  const { opState, desired, observed, returned, voters } = planContext;
  const { environment } = desired;
  if (!opState.secondLeads || isTakingOver(opState)) {
    throw new QuorateError(
      'QRT-NOT-FAILED-OVER',
      `the followers of ${environment} have not taken its cluster over`,
      isTakingOver(opState)
        ? `Finish that first: quorate failover ${environment} --to-followers. Nothing was changed.`
        : 'There is nothing to fail back. Nothing was changed.',
    );
  }
  assertLed(planContext);
  assertOneVersion(planContext);
  const first = primarySite(planContext);
  if (first.length < Math.min(voters.length, 3)) {
    throw new QuorateError(
      'QRT-NODE-COUNT',
      `the stack of ${environment} has ${first.length} nodes in the primary site, and ${voters.length} vote now`,
      `Set \`nodes\` and run ${deployCommand(environment)}. Nothing was changed.`,
    );
  }
  assertAnswer(
    planContext,
    (id) => returned.includes(id) || observed.nodes.some((node) => node.id === id && node.report),
  );
}

function primarySite({ desired }: PlanContext): readonly string[] {
  return desired.nodes.map(({ id }) => id).filter((id) => !isSecondary(id));
}

function assertAnswer(planContext: PlanContext, isThere: (id: string) => boolean): void {
  const away = primarySite(planContext).filter((id) => !isThere(id));
  if (away.length === 0) return;
  throw new QuorateError(
    'QRT-NODE-UNREACHABLE',
    `the primary site is not back: no answer from ${list(away)}`,
    `Run ${deployCommand(planContext.desired.environment)}, which starts or replaces machines, then this command again. The secondary site stays active.`,
  );
}
