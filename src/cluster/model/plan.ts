import { QuorateError, type Step } from '../../schema/index.js';

/** Phase of an operation, as the journal, the report and `membership_plan` name it. */
export type Phase =
  | 'preflight'
  | 'initialize'
  | 'secure'
  | 'snapshot'
  | 'join'
  | 'unseal'
  | 'sync'
  | 'trust'
  | 'admit'
  | 'hook'
  | 'promote'
  | 'retire'
  | 'move-leadership'
  | 'confirm'
  | 'roll-back'
  | 'restart'
  | 'migrate-seal'
  | 'settle'
  | 'sweep';

/** Number of voters in the Raft configuration, how many of them are a quorum, and how many may still fail. */
export interface Quorum {
  readonly voters: number;
  readonly quorum: number;
  /** Live voters less quorum: negative when the cluster cannot commit. */
  readonly tolerance: number;
}

/** A step with the reason for it, and the quorum figures after it (law 12). */
export interface PlannedStep extends Quorum {
  readonly step: Step;
  readonly phase: Phase;
  readonly reason: string;
  /** Steps at the head of a plan that share a key may run at the same time; a step with null runs alone. */
  readonly parallel: string | null;
}

/** A risk that the plan accepts and that the reader should know of. */
export interface Risk {
  readonly code: `QRT-${string}`;
  readonly message: string;
}

/**
 * What to do, as data.
 *
 * - `nothing`: converged; no write is made (law 11).
 * - `steps`: run the head (see {@link headOf}), observe again, plan again. `outlook` says what will stop the plan.
 * - `held`: nothing is wrong with what is asked for, but it cannot be done now: follow the fix and deploy again.
 * - `refused`: what is asked for would harm the cluster.
 */
export type Plan =
  | { readonly kind: 'nothing'; readonly steps: readonly []; readonly risks: readonly Risk[] }
  | {
      readonly kind: 'steps';
      readonly steps: readonly PlannedStep[];
      readonly risks: readonly Risk[];
      readonly outlook: PlanProblem | null;
    }
  | {
      readonly kind: 'held' | 'refused';
      readonly steps: readonly [];
      readonly risks: readonly Risk[];
      readonly problem: PlanProblem;
    };

/** The steps to run now: the first, and those after it that may run beside it. */
export function headOf(plan: Plan): readonly PlannedStep[] {
  const [first, ...rest] = plan.steps;
  if (first === undefined) return [];
  if (first.parallel === null) return [first];
  const end = rest.findIndex((planned) => planned.parallel !== first.parallel);
  return [first, ...(end === -1 ? rest : rest.slice(0, end))];
}

/** Why a plan cannot continue, with the fields of a `QuorateError`. A plain value, because planning never throws. */
export interface PlanProblem {
  readonly code: `QRT-${string}`;
  /** What happened, what was expected, what was received. */
  readonly message: string;
  /** What the reader should do next, commands included. */
  readonly fix: string;
  /** Nodes that do not answer, and that the fix advises to replace or to declare lost. @default none */
  readonly silent?: readonly string[];
}

/** An error whose fix advises to replace nodes that do not answer, or to declare them lost. */
export class SilentNodes extends QuorateError {
  constructor(
    readonly nodes: readonly string[],
    message: string,
    fix: string,
    code: PlanProblem['code'] = 'QRT-NODE-UNREACHABLE',
  ) {
    super(code, message, fix);
  }
}

/** The problem as the error that ends an operation. */
export function problemError({ code, message, fix, silent }: PlanProblem): QuorateError {
  return silent ? new SilentNodes(silent, message, fix, code) : new QuorateError(code, message, fix);
}
