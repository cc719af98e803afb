import { setTimeout as delay } from 'node:timers/promises';
import type { Convergence, PlanContext } from '../../cluster/index.js';
import {
  assertLed,
  assertOneVersion,
  assertSecretsSaved,
  awaitContext,
  contextOnceLed,
  contextOnceSettled,
  isInSync,
  remember,
  STEP_DOWN_SLEEP,
  stepDown,
  unseal,
  whoServes,
} from '../../cluster/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';

const SUCCESSION_MS = 30_000;
const RETURN_MS = 120_000;

/** Who led, and who is the leader now. */
export interface LeadershipMove {
  readonly from: string;
  readonly to: string;
  /** From the request until another node was seen to lead, milliseconds. */
  readonly duration_ms: number;
  /** Set if the former leader was blocked, so that its engine had to be restarted. */
  readonly restarted?: true;
}

/** The active node gives up leadership. Which voter follows it cannot be chosen. */
export const stepDownJob: Preparation<LeadershipMove> = async (context): Promise<Job<LeadershipMove>> => {
  const first = await contextOnceLed(context);
  assertLed(first);
  // For some seconds after an election, the new leader's autopilot calls sound voters unhealthy.
  const planContext = hasSuccessor(first) ? first : await contextOnceSettled(context);
  const from = assertLed(planContext);
  assertOneVersion(planContext);
  assertSuccessor(planContext, from);
  let move: LeadershipMove | undefined;
  const reason = 'the operator asked for it; the voter with the newest log takes over, and cannot be chosen';
  return {
    steps: leadershipMove(planContext, from, reason, (made) => {
      move = made;
    }),
    conclude: async (ctx) => {
      if (!move) throw new Error('leadership has moved once the step has run');
      if (move.restarted) await bringBack(ctx, planContext, move);
      return move;
    },
  };
};

/** The steps with which the leader gives up leadership. @param moved is told who is the leader after them */
export function leadershipMove(
  planContext: PlanContext,
  from: string,
  reason: string,
  moved?: (move: LeadershipMove) => void,
): JobStep[] {
  return [
    ...spacing(planContext),
    {
      step: { type: 'step-down', node: from },
      reason,
      run: async (ctx) => {
        await assertSecretsSaved(ctx);
        const noteMove = () => remember(ctx, (opState) => ({ ...opState, lastLeadershipMoveAt: Date.now() }));
        await noteMove();
        const { askedAt = performance.now(), restarted = false } = (await stepDown(ctx, from)) ?? {};
        // Again, because the step may have waited for open requests.
        await noteMove();
        const to = await awaitContext(ctx, {
          what: `have a leader other than ${from}`,
          deadlineMs: SUCCESSION_MS,
          seen: ({ leader }) => (leader !== null && leader !== from ? leader : undefined),
          last: whoServes,
        });
        moved?.({ from, to, duration_ms: Math.round(performance.now() - askedAt), ...(restarted && { restarted }) });
      },
    },
  ];
}

/** Waits until a former leader that was restarted serves again. @throws QuorateError `QRT-UNSEAL-NEEDED` */
async function bringBack(ctx: Convergence, { desired }: PlanContext, { from, to }: LeadershipMove): Promise<void> {
  if (desired.seal === 'shamir' && !desired.unattendedUnseal) {
    throw new QuorateError(
      'QRT-UNSEAL-NEEDED',
      `${to} is the leader; ${from} had to be restarted, and is sealed`,
      `Let each share holder run: quorate unseal ${desired.environment}.`,
    );
  }
  ctx.progress(`${to} is the leader; waiting for ${from} to serve again`);
  if (desired.seal === 'shamir') await unseal(ctx, from);
  await awaitContext(ctx, {
    what: `have ${from} as a live voter again`,
    deadlineMs: RETURN_MS,
    seen: ({ live }) => live.has(from) || undefined,
    last: whoServes,
  });
}

/** A node that stepped down sleeps for ten seconds: a second move meanwhile leaves the cluster without a leader. */
function spacing({ opState, now }: PlanContext): JobStep[] {
  const left = (opState.lastLeadershipMoveAt ?? 0) + STEP_DOWN_SLEEP - now;
  if (left <= 0) return [];
  return [
    {
      step: { type: 'pause', seconds: Math.ceil(left / 1000) },
      reason: 'leadership has just moved, and the node that gave it up sleeps for ten seconds',
      run: async ({ signal }) => await delay(left, undefined, { signal }),
    },
  ];
}

function hasSuccessor({ observed, voters, live, leader }: PlanContext): boolean {
  const able = observed.nodes.filter(
    (node) => node.id !== leader && voters.includes(node.id) && live.has(node.id) && isInSync(node, observed),
  );
  // The voter that steps down takes part in the election, but cannot win it for ten seconds.
  return able.length > 0 && voters.filter((id) => live.has(id)).length > voters.length / 2;
}

function assertSuccessor(planContext: PlanContext, leader: string): void {
  if (hasSuccessor(planContext)) return;
  const { voters, desired } = planContext;
  throw new QuorateError(
    'QRT-NO-SUCCESSOR',
    `${leader} is the leader of ${voters.length} voters, and no other live voter is in sync: the cluster would be without a leader`,
    `Bring back its voters first: ${deployCommand(desired.environment)}.`,
  );
}
