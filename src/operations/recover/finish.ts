import { assertLed, forgetLostNodes, isBack, readPlanContext } from '../../cluster/index.js';
import { isStep } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { joinRemaining } from '../job/join-remaining.js';
import { forgetToken, recoveryUnderWay } from './recovery-mode.js';
import { continueAlone, wipe } from './single-node.js';

/** A cluster that serves again after a recovery. */
export interface FinishedRecovery {
  readonly node: string;
  readonly leader: string;
  readonly voters: readonly string[];
  /** From the start of the recovered node until it took a write again, milliseconds. */
  readonly serving_ms: number;
  /** From the same moment until every voter was back, milliseconds. */
  readonly recovery_ms: number;
}

/**
 * Brings every node back after a recovery. In recovery mode the engine throws its log away, so that the other nodes can
 * never follow it again, and could elect a leader without it. So the recovered node continues alone, and the others join
 * again, empty, once it serves.
 */
export const finishRecoveryJob: Preparation<FinishedRecovery> = async (
  context,
  interrupted,
): Promise<Job<FinishedRecovery>> => {
  const planContext = await readPlanContext(context);
  const { observed, opState, leader, wanted } = planContext;
  // An earlier run was interrupted while the other nodes joined: nothing else is left to do.
  const hasBegunToEnd =
    interrupted.some((step) => isStep(step, joinRemaining.step)) || wanted.some((id) => !isBack(planContext, id));
  const isEnding = opState.recovery === null && leader !== null && hasBegunToEnd;
  const { node } = isEnding ? { node: leader } : await recoveryUnderWay(context);
  const others = observed.nodes.filter(({ id, report }) => id !== node && report !== null).map(({ id }) => id);
  const began = performance.now();
  let serving = 0;
  const beforehand: JobStep[] = [
    {
      step: { type: 'start-alone', node },
      reason: "the cluster continues with this node's repaired storage",
      run: async (ctx) => {
        await continueAlone(ctx, node);
        serving = performance.now() - began;
      },
    },
    ...others.map(wipe),
    {
      step: { type: 'end-recovery' },
      reason: 'the recovery token and the recorded members are no longer valid',
      run: async (ctx) => {
        await forgetToken(ctx.access);
        await forgetLostNodes(ctx);
      },
    },
  ];
  return {
    steps: [...(isEnding ? [] : beforehand), joinRemaining],
    conclude: async (ctx) => {
      const after = await readPlanContext(ctx);
      return {
        node,
        leader: assertLed(after),
        voters: after.voters,
        serving_ms: Math.round(serving),
        recovery_ms: Math.round(performance.now() - began),
      };
    },
  };
};
