import type { EngineCapabilities } from '../../engine/index.js';
import type { Step } from '../../schema/index.js';
import type { Desired, Observed, OperationState, Plan, PlannedStep, Risk } from '../model/index.js';
import { list, type PlanContext, planContextOf } from './context.js';
import { decide } from './decide.js';
import type { Decision, DraftStep } from './decision.js';
import { isVersionChange } from './downgrade.js';
import { noteDecision, noteObservation } from './memory.js';
import { noteAfterStep, noteBeforeStep } from './memory-step.js';
import type { Projected, ProjectionContext } from './projected.js';
import { projectEngineStep } from './projection-engine.js';
import { projectMembershipStep, projectWait } from './projection-wait.js';
import { countVotes } from './quorum.js';
import { isRollout } from './rollout.js';
import { sealGap, sealInForce } from './seal-change.js';

/** No operation on seven nodes has nearly as many steps: a plan that reaches this number goes in circles. */
const LONGEST_PLAN = 400;

/**
 * Plans the steps from the observed cluster to the desired one, as far ahead as can be foreseen.
 *
 * Pure and deterministic. The head is what to run now. The rest assumes that every step succeeds: each further decision
 * is made on the projected outcome of the steps before it.
 */
export function plan(desired: Desired, observed: Observed, capabilities: EngineCapabilities, now: number): Plan {
  const risks = risksOf(planContextOf(desired, observed, capabilities, now));
  const first = decide(desired, observed, capabilities, now);
  if (first.kind === 'nothing') return { kind: 'nothing', steps: [], risks };
  if (first.kind !== 'steps') return { kind: first.kind, steps: [], risks, problem: first.problem };
  const steps: PlannedStep[] = [];
  let at: Projected = { observed, now };
  let decision: Decision = first;
  while (decision.kind === 'steps' && steps.length < LONGEST_PLAN) {
    const before = at;
    at = advance(desired, capabilities, at, decision.steps, steps);
    if (at.observed === before.observed && at.now === before.now) break;
    decision = decide(desired, at.observed, capabilities, at.now);
  }
  const outlook = decision.kind === 'held' || decision.kind === 'refused' ? decision.problem : null;
  return { kind: 'steps', steps, risks, outlook };
}

/** Only the head of the plan, because an executor observes again after it; with the operation state to save. */
export function planned(
  desired: Desired,
  observed: Observed,
  capabilities: EngineCapabilities,
  now: number,
): { readonly plan: Plan; readonly opState: OperationState } {
  const ctx = planContextOf(desired, observed, capabilities, now);
  const decision = decide(desired, observed, capabilities, now);
  const opState = noteDecision(ctx, decision);
  const risks = risksOf(ctx);
  if (decision.kind === 'nothing') return { plan: { kind: 'nothing', steps: [], risks }, opState };
  if (decision.kind !== 'steps')
    return { plan: { kind: decision.kind, steps: [], risks, problem: decision.problem }, opState };
  const steps: PlannedStep[] = [];
  advance(desired, capabilities, { observed, now }, decision.steps, steps);
  return { plan: { kind: 'steps', steps, risks, outlook: null }, opState };
}

/** Projects steps one at a time and appends them with the figures after each. */
function advance(
  desired: Desired,
  capabilities: EngineCapabilities,
  from: Projected,
  drafts: readonly DraftStep[],
  into: PlannedStep[],
): Projected {
  let at = from;
  for (const draft of drafts) {
    at = project(at, draft.step, { desired, capabilities });
    at = { now: at.now, observed: { ...at.observed, opState: noteObservation(at.observed, at.now) } };
    into.push({ ...draft, ...countVotes(planContextOf(desired, at.observed, capabilities, at.now)) });
  }
  return at;
}

/** The risks that the plan accepts and that its reader should know of. */
function risksOf(ctx: PlanContext): readonly Risk[] {
  const risks: Risk[] = [];
  const { capabilities, voters, live, desired, observed } = ctx;
  if (!capabilities.nonVoters && isRollout(ctx) && isVersionChange(ctx)) {
    risks.push({
      code: 'QRT-RISK-WINDOW',
      message: `From the first join until the votes are given, an unplanned election can make ${desired.engine.version} the leader: Vault Community has no durable non-voters.`,
    });
  }
  const before = sealInForce(ctx);
  if (before !== null && before !== desired.seal) {
    risks.push({ code: 'QRT-RISK-SEAL-GAP', message: `The seal changes: ${sealGap(ctx, before)}.` });
  }
  const down = voters.filter((id) => !live.has(id));
  if (observed.cluster !== null && down.length > 0) {
    risks.push({
      code: 'QRT-RISK-VOTER-DOWN',
      message: `${list(down)} was not seen serving: tolerance is ${Math.max(0, countVotes(ctx).tolerance)}.`,
    });
  }
  if (ctx.voting.length === 1) {
    risks.push({ code: 'QRT-RISK-SINGLE-NODE', message: 'One node cannot survive any failure.' });
  }
  return risks;
}

/**
 * Predicts what is observed after a step that succeeds. This gives the quorum figures and the later steps of a plan; it
 * never decides what is run, because the executor observes again after every step.
 */
export function project(at: Projected, step: Step, context: ProjectionContext): Projected {
  const before = noteBeforeStep(at.observed.opState, step, at.now);
  const started = { ...at.observed, opState: before };
  const changed =
    step.type === 'wait'
      ? projectWait({ observed: started, now: at.now }, step, context)
      : {
          observed: projectMembershipStep(projectEngineStep(started, step, at.now, context), step, context),
          now: at.now + 1,
        };
  const opState = noteAfterStep(changed.observed.opState, step, { ok: true }, changed.now);
  return { observed: { ...changed.observed, opState }, now: changed.now };
}
