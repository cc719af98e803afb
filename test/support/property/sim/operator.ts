import { type Desired, isMutating } from '../../../../src/cluster/model/index.js';
import { STAGES } from '../../../../src/cluster/plan/decide.js';
import type { Stage } from '../../../../src/cluster/plan/decision.js';
import {
  beginOperation,
  decide,
  noteAfterStep,
  noteBeforeStep,
  noteObservation,
  planContextOf,
  Repetition,
} from '../../../../src/cluster/plan/index.js';
import { noteDecision } from '../../../../src/cluster/plan/memory.js';
import { capabilitiesNow } from '../../../../src/cluster/spec/desired.js';
import type { Step } from '../../../../src/schema/steps/convergence.js';
import { inShort } from '../../cluster/shorthand.js';
import { judgeStep, truth } from './laws.js';
import { observe } from './observe.js';
import { OperatorKilled, runStep, StepFailure } from './steps.js';
import { pass } from './time.js';
import type { World } from './world.js';

/** How a convergence ended: `done`, a problem's code, `failed` (a step's error), `killed`, or `endless` (never). */
export type Outcome = 'done' | 'failed' | 'killed' | 'endless' | `QRT-${string}`;

/** What may go wrong around the operator; called before every poll and at every pause inside a step. */
export interface Weather {
  beforeObserve(): void;
  /** May throw {@link OperatorKilled}. */
  inStep(): void;
  /** True: another operator took the lock after this one decided, and did all there was to do. */
  losesLease(): boolean;
  /** True: the step took effect, and its reply was lost. */
  losesReply(): boolean;
}

const CALM: Weather = {
  beforeObserve() {},
  inStep() {},
  losesLease: () => false,
  losesReply: () => false,
};

const LONGEST_RUN = 1_500;

/** One convergence: look, decide, run the head, look again. The laws are judged before every step. */
export function converge(world: World, desired: Desired, weather: Weather, stages: readonly Stage[] = STAGES): Outcome {
  world.opState = beginOperation(world.opState);
  world.hook = null;
  const repetition = new Repetition();
  let patience = 200;
  for (let turn = 0; turn < LONGEST_RUN; turn += 1) {
    if (world.violations.length > 0) return 'failed';
    weather.beforeObserve();
    const current = truth(world, desired);
    const first = observe(world);
    const observed = { ...first, opState: noteObservation(first, world.now) };
    const capabilities = capabilitiesNow(desired, observed);
    const decision = decide(desired, observed, capabilities, world.now, stages);
    world.opState = noteDecision(planContextOf(desired, observed, capabilities, world.now), decision);
    if (decision.kind === 'nothing') return 'done';
    if (decision.kind !== 'steps') {
      world.note(`${decision.problem.code} ${decision.problem.message}`);
      return decision.problem.code;
    }
    const steps = decision.steps.map(({ step }) => step);
    const repeated = repetition.judge(observed, steps, { desired, capabilities });
    // Only trying shows that shares do not unseal a node. Any other step without effect is the planner's mistake.
    const isFutile = steps.some((step) => step.type === 'unseal' && world.node(step.node).defect === 'no-unseal');
    if (repeated !== null && isFutile) return repeated.code;
    if (repeated !== null) world.violated('13', repeated.message);
    if (steps.some(isMutating) && weather.losesLease()) {
      converge(world, desired, CALM, stages);
      world.note('the first operator comes back');
      if (world.fenced) return 'killed';
    }
    if (decision.steps.some(({ reason }) => reason === '')) world.violated('12', 'a step has no reason');
    for (const step of steps) {
      if (isMutating(step)) judgeStep(world, current, step, desired, capabilities);
    }
    patience = steps.some(isMutating) ? 200 : Math.min(2_000, Math.floor(patience * 1.2));
    const ended = runHead(world, steps, weather, patience, repetition);
    if (ended !== null) return ended;
  }
  return 'endless';
}

function runHead(
  world: World,
  steps: readonly Step[],
  weather: Weather,
  patience: number,
  repetition: Repetition,
): Outcome | null {
  for (const step of steps) world.opState = noteBeforeStep(world.opState, step, world.now);
  let failed = false;
  for (const step of steps) {
    world.note(inShort(step));
    try {
      runStep(world, step, (milliseconds) => {
        weather.inStep();
        pass(world, step.type === 'wait' ? patience : milliseconds);
      });
    } catch (error) {
      if (error instanceof OperatorKilled) return 'killed';
      if (!(error instanceof StepFailure)) throw error;
      world.note(`failed: ${error.message}`);
      world.opState = noteAfterStep(world.opState, step, { ok: false, finding: error.finding }, world.now);
      failed ||= error.finding === null;
      continue;
    }
    if (isMutating(step) && weather.losesReply()) return 'killed';
    world.opState = noteAfterStep(world.opState, step, { ok: true }, world.now);
    repetition.done(step);
  }
  return failed ? 'failed' : null;
}
