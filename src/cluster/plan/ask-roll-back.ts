import type { EngineCapabilities } from '../../engine/index.js';
import { deployCommand } from '../../schema/index.js';
import type { Desired, Observed, PlanProblem, RollbackRecord } from '../model/index.js';
import { list, nodeOf, type PlanContext, planContextOf, verb } from './context.js';
import { wayBackOf } from './downgrade.js';
import { isProvenDead } from './node-state.js';
import { leaderProblem } from './unanswered.js';

/** A rollback that an operator can start, or the reason why there is none. */
export type RollbackRequest =
  | { readonly kind: 'possible'; readonly rollback: RollbackRecord; readonly backTo: readonly string[] }
  | { readonly kind: 'impossible'; readonly problem: PlanProblem };

/**
 * Judges whether an operator can go back to the nodes of the last converged plan.
 *
 * @param by `user@host` of the operator
 */
export function askRollback(
  desired: Desired,
  observed: Observed,
  capabilities: EngineCapabilities,
  now: number,
  by: string,
): RollbackRequest {
  const { environment, engine } = desired;
  const restore = `quorate rollback ${environment} --restore shows what restoring the pre-upgrade snapshot would lose.`;
  if (observed.cluster?.membership == null) {
    const { code, message, fix } = leaderProblem(observed, environment, 'only an active one can remove nodes');
    return impossible(code, message, fix);
  }
  const ctx = planContextOf(desired, { ...observed, opState: calm(observed) }, capabilities, now);
  const { established, bootstrapping } = ctx;
  const nodes = desired.nodes.map(({ id }) => id).filter((id) => !established.includes(id));
  if (bootstrapping || nodes.length === 0) {
    return impossible(
      'QRT-NO-WAY-BACK',
      `No rollout is in progress: the ${established.length} nodes of ${environment} are the ones of the last deploy.`,
      `To go back to another image of ${engine.version}, deploy it; to an older version: ${restore}`,
    );
  }
  const rollback: RollbackRecord = { by: 'operator', reason: `${by} asked for it`, nodes };
  const way = wayBackOf(desired, { ...observed, opState: { ...observed.opState, rollback } }, established);
  const begun = nodes.every((id) => observed.opState.rollback?.nodes.includes(id));
  const gone = begun ? [] : takenOut(ctx);
  if (way.kind === 'open' && gone.length === 0) return { kind: 'possible', rollback, backTo: way.nodes };
  const taken = `${list(gone)} of the old nodes ${verb(gone, 'has', 'have')} already been removed`;
  const closed = way.kind === 'closed' ? way.reason : 'the stack has other nodes';
  return impossible(
    'QRT-NO-WAY-BACK',
    `${list(nodes)} cannot be removed again: ${way.kind === 'open' ? taken : closed}.`,
    `Finish the upgrade: ${deployCommand(environment)}. ${restore}`,
  );
}

/** Old nodes that were removed already although their machines run: without them the old cluster is not complete. */
function takenOut(ctx: PlanContext): readonly string[] {
  const { established, members, observed } = ctx;
  return established.filter((id) => !members.has(id) && !isProvenDead(nodeOf(ctx, id), observed));
}

/** The operation state without an earlier rollback, which the new request replaces. */
function calm({ opState }: Observed): Observed['opState'] {
  return { ...opState, rollback: null };
}

function impossible(code: PlanProblem['code'], message: string, fix: string): RollbackRequest {
  return { kind: 'impossible', problem: { code, message, fix } };
}
