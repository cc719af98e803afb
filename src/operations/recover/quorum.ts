import type { JobContext } from '../../cluster/index.js';
import { assertLed, contextOnceLed, forgetLostNodes, readPlanContext, remember } from '../../cluster/index.js';
import { isStep, type StepRecord } from '../../schema/index.js';
import { who } from '../../state/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { continueAlone, halt, wipe } from './single-node.js';
import { type LostQuorum, lostQuorum } from './survivors.js';

/** A cluster with one node left, which grows again with the next deploy. */
export interface RecoveredQuorum {
  readonly node: string;
  readonly wiped: readonly string[];
  readonly lost: readonly string[];
  /** From the first stop until a write was verified, milliseconds; null when an interrupted run had got that far. */
  readonly recovery_ms: number | null;
}

const LAST_STEP = { type: 'forget-lost' } as const;

/**
 * Finds the surviving nodes of a cluster without a quorum, and what is lost by going on with them. An interrupted
 * recovery continues with its first choice. Null when an interrupted run had finished the recovery.
 */
export async function quorumLoss(
  context: JobContext,
  declaredLost: readonly string[],
  interrupted: readonly StepRecord[],
): Promise<LostQuorum | null> {
  const planContext = await contextOnceLed(context);
  const begun = planContext.opState.recovery?.quorum;
  if (begun === undefined && planContext.leader !== null && interrupted.some((step) => isStep(step, LAST_STEP)))
    return null;
  return begun ?? lostQuorum(planContext, declaredLost);
}

/**
 * Makes the survivor with the newest log forget every other member, so that it leads alone. Writes that had not reached
 * it are lost. Other nodes that still have data are wiped, because they would stand for election forever; but only
 * after the survivor has verified that it serves.
 */
export function recoverQuorumJob(declaredLost: readonly string[]): Preparation<RecoveredQuorum> {
  return async (context, interrupted): Promise<Job<RecoveredQuorum>> => {
    const loss = await quorumLoss(context, declaredLost, interrupted);
    if (loss === null) {
      const node = assertLed(await readPlanContext(context));
      return { steps: [], conclude: async () => ({ node, wiped: [], lost: declaredLost, recovery_ms: null }) };
    }
    const { node, others, lost } = loss;
    let recovered = 0;
    const began = performance.now();
    return {
      steps: [
        announce(loss),
        ...others.map((other) => halt(other, 'it holds an older log, and must not vote any more')),
        {
          step: { type: 'go-on-alone', node },
          reason: loss.text,
          run: async (ctx) => {
            await continueAlone(ctx, node);
            recovered = performance.now() - began;
          },
        },
        ...others.map(wipe),
        {
          step: LAST_STEP,
          reason: 'the next deploy creates new machines and joins them',
          // The lost nodes are a majority among themselves: started again, they would lead a second cluster.
          run: (ctx) => forgetLostNodes(ctx, lost),
        },
      ],
      conclude: async () => ({ node, wiped: others, lost, recovery_ms: Math.round(recovered) }),
    };
  };
}

export function announce(quorum: LostQuorum): JobStep {
  return {
    step: { type: 'note-survivor', node: quorum.node },
    reason: 'an interrupted recovery has to continue with the same node',
    run: (ctx) =>
      remember(ctx, (opState) => ({
        ...opState,
        recovery: opState.recovery ?? { by: who(), node: quorum.node, since: new Date().toISOString(), quorum },
      })),
  };
}
