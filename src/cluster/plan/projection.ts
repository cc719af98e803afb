import type { Step } from '../../schema/index.js';
import { noteAfterStep, noteBeforeStep } from './memory-step.js';
import type { Projected, ProjectionContext } from './projected.js';
import { projectEngineStep } from './projection-engine.js';
import { projectMembershipStep, projectWait } from './projection-wait.js';

/**
 * Predicts what is observed after a step that succeeds. This gives the quorum figures and the later steps of a plan; it
 * never decides what is run, because the executor observes again after every step.
 */
export function project(at: Projected, step: Step, context: ProjectionContext): Projected {
  const before = noteBeforeStep(at.observed.facts, step, at.now);
  const started = { ...at.observed, facts: before };
  const changed =
    step.type === 'wait'
      ? projectWait({ observed: started, now: at.now }, step, context)
      : {
          observed: projectMembershipStep(projectEngineStep(started, step, at.now, context), step, context),
          now: at.now + 1,
        };
  const facts = noteAfterStep(changed.observed.facts, step, { ok: true }, changed.now);
  return { observed: { ...changed.observed, facts }, now: changed.now };
}
