import type { Step, WaitReason } from '../../schema/index.js';
import type { Phase, PlannedStep, PlanProblem } from '../model/index.js';
import type { PlanContext } from './context.js';

/** A step as a stage proposes it; quorum figures are added from the projection. */
export type DraftStep = Pick<PlannedStep, 'step' | 'phase' | 'reason' | 'parallel'>;

/** What to do now. */
export type Decision =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'steps'; readonly steps: readonly [DraftStep, ...DraftStep[]] }
  | { readonly kind: 'held' | 'refused'; readonly problem: PlanProblem };

/** One concern of planning: returns a decision, or null to leave the decision to the next stages. */
export type Stage = (ctx: PlanContext) => Decision | null;

export function step(phase: Phase, what: Step, reason: string): Decision {
  return { kind: 'steps', steps: [{ step: what, phase, reason, parallel: null }] };
}

/** The same step for several nodes at once, or null for none. */
export function together(
  phase: Phase,
  nodes: readonly string[],
  what: (node: string) => Step,
  reason: (node: string) => string,
): Decision | null {
  const [first, ...rest] = nodes.map((node) => {
    const made = what(node);
    return { step: made, phase, reason: reason(node), parallel: made.type };
  });
  return first === undefined ? null : { kind: 'steps', steps: [first, ...rest] };
}

export function held(code: PlanProblem['code'], message: string, fix: string, silent?: readonly string[]): Decision {
  return { kind: 'held', problem: { code, message, fix, ...(silent && { silent }) } };
}

export function refused(code: PlanProblem['code'], message: string, fix: string): Decision {
  return { kind: 'refused', problem: { code, message, fix } };
}

/** Identifies a wait, so that the operation state can tell how long it has lasted. */
export function waitKey(until: WaitReason, nodes: readonly string[]): string {
  return [until, ...nodes].join(' ');
}

/** How long exactly this wait has lasted, milliseconds; 0 if the plan was not waiting for it before. */
export function waitedFor({ opState, now }: PlanContext, until: WaitReason, nodes: readonly string[]): number {
  const { waiting } = opState;
  return waiting?.key === waitKey(until, nodes) ? now - waiting.since : 0;
}

/**
 * Waits for `until`. Once the wait has lasted longer than `patience` milliseconds, `late` decides what happens. Without
 * `late` there is no limit, because the wait ends by itself.
 */
export function waitFor(
  ctx: PlanContext,
  wait: {
    readonly phase: Phase;
    readonly until: WaitReason;
    readonly nodes: readonly string[];
    readonly reason: string;
    readonly late?: () => Decision;
    readonly patience?: number;
  },
): Decision {
  const patience = wait.patience ?? ctx.desired.timing.patience;
  if (wait.late && waitedFor(ctx, wait.until, wait.nodes) > patience) return wait.late();
  return step(wait.phase, { type: 'wait', until: wait.until, nodes: wait.nodes }, wait.reason);
}
