import { waitUntil } from '../../lib/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import type { ObservedNode } from '../model/index.js';
import { awaitContext, whoServes } from '../observe/plan-context.js';
import { isInSync } from '../plan/gate.js';
import type { PlanContext } from '../plan/index.js';
import type { StepContext } from '../steps/context.js';
import { prove } from '../steps/verify-write.js';

const SERVING_MS = 5 * 60_000;
const PROOF_MS = 30_000;

/** Waits until these voters say that they are unsealed and in sync. The leader learns of that only seconds later. */
export async function awaitFollowing(ctx: StepContext, voters: readonly string[]): Promise<void> {
  await awaitVoters(ctx, voters, (_, { report }) => report?.sealed === false);
}

/** Waits until the leader, too, finds these voters live. @returns the leader */
export function awaitServing(ctx: StepContext, voters: readonly string[]): Promise<string> {
  return awaitVoters(ctx, voters, ({ live }, { id }) => live.has(id));
}

/** Writes through every one of these voters, without redirects, to find standbys that still look for an old leader. */
export async function verifyEveryVoter(ctx: StepContext, voters: readonly string[]): Promise<void> {
  await Promise.all(voters.map((voter) => proveVoter(ctx, voter)));
}

async function proveVoter(ctx: StepContext, voter: string): Promise<void> {
  let last = 'it was not asked';
  const attempt = async () => {
    try {
      await prove(ctx, voter);
      return true as const;
    } catch (error) {
      last = reasonOf(error);
      return undefined;
    }
  };
  const proven = await waitUntil(attempt, { deadlineMs: PROOF_MS, intervalMs: 200, signal: ctx.signal });
  if (proven !== true) throw unproven(ctx, voter, last);
}

function awaitVoters(
  ctx: StepContext,
  voters: readonly string[],
  isBack: (planContext: PlanContext, node: ObservedNode) => boolean,
): Promise<string> {
  return awaitContext(ctx, {
    what: 'serve with all its voters',
    deadlineMs: SERVING_MS,
    last: whoServes,
    seen: (planContext) => {
      const { leader, observed } = planContext;
      const back = observed.nodes.filter((node) => isBack(planContext, node) && isInSync(node, observed));
      return leader !== null && voters.every((voter) => back.some(({ id }) => id === voter)) ? leader : undefined;
    },
  });
}

function unproven({ spec }: StepContext, voter: string, last: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-REACHED',
    `${voter} was expected to pass a test write within ${PROOF_MS / 1000} s; last seen: ${last}`,
    `Join it again: quorate node rejoin ${spec.environment} ${voter}, or move leadership: quorate node step-down ${spec.environment}.`,
  );
}
