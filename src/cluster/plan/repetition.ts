import { describeStep, type Step, type StepType } from '../../schema/index.js';
import { isMutating, type Observed, type PlanProblem } from '../model/index.js';
import { effectsOf } from './effects.js';
import type { ProjectionContext } from './projected.js';

/**
 * How often a step may run while nothing changes; once if it is not listed. Autopilot can miss a promotion or a
 * demotion, so these are asked for again after its reconcile time, until the wait for them is given up. An unseal
 * waits up to ten seconds, so a cluster without a leader gets a minute.
 */
const TIMES: Partial<Record<StepType, number>> = { promote: 4, demote: 4, unseal: 6 };

/**
 * Steps that are not counted while there is a leader, because a deadline ends them. A node that stays sealed, as it may
 * until a new leader has migrated the seal, gets its shares again until it fails verification.
 */
const ENDED_BY_TIME: readonly StepType[] = ['unseal'];

/** How often a step may run in the same situation, even if other things changed in between. */
const TIMES_IN_ALL = 100;

/** Fields that change by themselves or by the step's own write: log indexes, and times. */
const PASSING = /^(appliedIndex|activeSince|snapshotTime|nearest|since|at|from|to|\w+(At|Since))$/;

/**
 * Notices steps without effect during one convergence: a step that was carried out is planned again, although nothing
 * has changed since. Without a limit it would be run, and write, forever.
 */
export class Repetition {
  #picture = '';
  #isLed = true;
  readonly #unchanged = new Map<string, number>();
  readonly #inAll = new Map<string, number>();

  /**
   * Takes note of an observation and judges the steps that were planned from it.
   *
   * @returns why the convergence has to end here; null when it continues
   */
  judge(observed: Observed, steps: readonly Step[], context: ProjectionContext): PlanProblem | null {
    this.#isLed = observed.cluster !== null;
    const counted = steps.filter((step) => this.#isCounted(step));
    if (counted.length === 0 && this.#unchanged.size === 0) return null;
    const picture = pictureOf(observed);
    if (picture !== this.#picture) this.#unchanged.clear();
    this.#picture = picture;
    const again = counted.find((step) => {
      const times = this.#unchanged.get(nameOf(step)) ?? 0;
      const inAll = this.#inAll.get(`${nameOf(step)} ${picture}`) ?? 0;
      return times >= (TIMES[step.type] ?? 1) || inAll >= TIMES_IN_ALL;
    });
    return again === undefined ? null : problemOf(observed, again, context);
  }

  /** Counts a step that was carried out. A step that failed may be tried again. */
  done(step: Step): void {
    if (!this.#isCounted(step)) return;
    for (const [counts, key] of [
      [this.#unchanged, nameOf(step)],
      [this.#inAll, `${nameOf(step)} ${this.#picture}`],
    ] as const) {
      counts.set(key, (counts.get(key) ?? 0) + 1);
    }
  }

  #isCounted(step: Step): boolean {
    return isMutating(step) && !(this.#isLed && ENDED_BY_TIME.includes(step.type));
  }
}

function problemOf(observed: Observed, step: Step, context: ProjectionContext): PlanProblem {
  const unchanged =
    step.type === 'step-down'
      ? [`the leader is still ${step.node}`]
      : effectsOf(observed, step, context).map(({ name, from, to }) => `${name} is still ${from} instead of ${to}`);
  const detail = unchanged.length > 0 ? `: ${unchanged.join('; ')}` : '';
  return {
    code: 'QRT-STEP-REPEATED',
    message: `The step "${describeStep(step)}" was carried out, but had no effect and is planned again${detail}.`,
    fix: 'Check the logs of the leader and of the named node with `quorate logs ENV`. Nothing was left half done: fix the cause, then deploy again.',
  };
}

function nameOf(step: Step): string {
  return JSON.stringify(step);
}

/** The observation without fields that change by themselves, and without what the plan waits for: waits come and go. */
function pictureOf({ opState: { waiting: _, ...opState }, ...observed }: Observed): string {
  return JSON.stringify({ ...observed, opState }, (key, value: unknown) =>
    PASSING.test(key) && value !== null && typeof value !== 'string' ? 'known' : value,
  );
}
