import type { Convergence, JobContext } from '../../cluster/index.js';
import { addressOf, assertLed, ceremonyEngine, contextOnceLed } from '../../cluster/index.js';
import type { EngineClient } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';
import { type Job, jobEndingWith } from '../job/job.js';

/**
 * A job with one step, which gives shares to an engine: one from a person, or in a lab as many as are needed.
 *
 * @param reason what the engine does with the shares
 */
export function shareGiving<R>(
  shares: readonly string[],
  reason: string,
  give: (ctx: Convergence) => Promise<R>,
): Job<R> {
  return jobEndingWith({
    step: { type: 'give-shares', shares: shares.length },
    reason,
    run: async (ctx) => {
      await ctx.lock.assertHeld();
      return await give(ctx);
    },
  });
}

/** The leader, and clients for it without a token: what a quorum of shares can do needs none. */
export interface Leader {
  readonly leader: string;
  readonly engine: EngineClient;
  /** The client to give shares with. */
  readonly ceremonies: EngineClient;
  /** Added to the end of a step's reason; see {@link CeremonyEngine}. */
  readonly caution: string;
}

export async function leaderWithoutToken(context: JobContext): Promise<Leader> {
  const planContext = await contextOnceLed(context);
  // It is enough to know who is the leader. The operator's login may not work any more, which is when people need their shares.
  const leader = planContext.leader ?? assertLed(planContext);
  const { engine: ceremonies, caution } = await ceremonyEngine(context, leader);
  const engine = await context.access.logins.connect('operator', await addressOf(context, leader));
  return { leader, engine, ceremonies, caution };
}

/** The error for a ceremony while new shares wait for their verification. */
export function waiting(environment: string): QuorateError {
  return new QuorateError(
    'QRT-REKEY-WAITS',
    'new shares were already generated, and their holders have to verify them',
    `Each new holder runs: quorate keys verify ${environment}. To discard them: quorate keys rekey ${environment} --cancel.`,
  );
}
