import type { PlanContext } from '../../cluster/index.js';
import { assertOneVersion, contextOnceLed, isInSync, remember, snapshot } from '../../cluster/index.js';
import { QuorateError } from '../../schema/index.js';
import { who } from '../../state/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { halt } from './single-node.js';

/** The node in recovery mode, and the nodes that are stopped meanwhile. */
export interface StartedRecovery {
  readonly node: string;
  readonly halted: readonly string[];
}

/**
 * Stops every node and starts one of them in the engine's recovery mode, in which storage can be read and deleted with
 * a recovery token. The cluster serves nobody until `recover finish`.
 */
export function startRecoveryJob(node: string): Preparation<StartedRecovery> {
  return async (context): Promise<Job<StartedRecovery>> => {
    const planContext = await contextOnceLed(context);
    assertRecoverable(planContext, node);
    const reached = planContext.observed.nodes.filter(({ report }) => report?.hasData === true).map(({ id }) => id);
    const halted = haltingOrder(reached, planContext.leader, node);
    return {
      steps: [
        ...(planContext.leader === null ? [] : [safety(planContext.leader)]),
        announce(node),
        ...halted.map((id) => halt(id, 'no node may serve or vote while the storage of another is changed')),
        {
          step: { type: 'start-recovery-mode', node },
          reason: 'it runs alone, so that the cluster continues with its repaired storage',
          run: async ({ access }) => await (await access.platform.agent(node)).recover('raw'),
        },
      ],
      conclude: async () => ({ node, halted }),
    };
  };
}

function safety(leader: string): JobStep {
  return {
    step: { type: 'take-safety-snapshot', before: null },
    reason: `${leader} is still the leader, and only a snapshot can undo a deletion in recovery mode`,
    run: async (ctx) => void (await snapshot(ctx, 'safety', 'before a recovery')),
  };
}

/** Records the recovery before anything stops, so that anybody who finds the nodes stopped can find out why. */
function announce(node: string): JobStep {
  return {
    step: { type: 'note-recovery', node },
    reason: 'deploys are refused until the recovery is finished',
    run: (ctx) =>
      remember(ctx, (opState) => ({ ...opState, recovery: { by: who(), node, since: new Date().toISOString() } })),
  };
}

function assertRecoverable(planContext: PlanContext, node: string): void {
  const { observed, desired, opState, voters, leader } = planContext;
  const { environment } = desired;
  if (opState.recovery !== null && opState.recovery.node !== node) {
    throw new QuorateError(
      'QRT-RECOVERY-UNDERWAY',
      `${opState.recovery.node} is in recovery mode already, since ${opState.recovery.since}`,
      `End it first: quorate recover finish ${environment}.`,
    );
  }
  assertOneVersion(planContext);
  const silent = observed.nodes.filter(({ machine, report }) => machine === 'running' && report === null);
  if (silent.length > 0) {
    throw new QuorateError(
      'QRT-NODE-UNREACHABLE',
      `${silent.map(({ id }) => id).join(', ')} does not answer and may continue to serve`,
      'Bring its agent back, or stop its machine. Nothing was changed.',
    );
  }
  const found = observed.nodes.find(({ id }) => id === node);
  if (found?.report?.hasData !== true) {
    throw new QuorateError(
      'QRT-NOT-A-MEMBER',
      `${node} is not a node of ${environment} that holds data`,
      `\`quorate status ${environment}\` lists the nodes. Nothing was changed.`,
    );
  }
  if (leader === null || (voters.includes(node) && (node === leader || isInSync(found, observed)))) return;
  throw new QuorateError(
    'QRT-NOT-IN-SYNC',
    `${node} is missing writes that the leader ${leader} has acknowledged: they would be lost`,
    `Recover ${leader} instead, or let ${node} catch up first.`,
  );
}

/**
 * The order in which nodes stop for a recovery. The recovered node is not among them, and the leader stops last, so
 * that the recovered node gets every acknowledged write.
 */
export function haltingOrder(nodes: readonly string[], leader: string | null, recovered: string): readonly string[] {
  const others = nodes.filter((id) => id !== recovered);
  return [...others.filter((id) => id !== leader), ...others.filter((id) => id === leader)];
}
