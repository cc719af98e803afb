import type { EngineClient } from '../engine/index.js';
import { type Check, type Inventory, inventoryOf, reasonForReport, type Trial } from './checks.js';

const AT_ONCE = 4;

/** What works in a copy with the current release. A check that fails later, and not here, is a regression. */
export class Baseline {
  private constructor(
    readonly inventory: Inventory,
    private readonly trials: ReadonlyMap<Check, Trial>,
    /** Checks that fail with the current release, with their reasons. */
    readonly failing: ReadonlyMap<Check, string>,
    private readonly signal: AbortSignal,
  ) {}

  /** Prepares and runs all checks. @param engine with a token that may do everything */
  static async record(engine: EngineClient, more: readonly Check[], signal: AbortSignal): Promise<Baseline> {
    // The cluster's rate limits would reject our many requests.
    const quotas = await engine.list('sys/quotas/rate-limit').catch(() => []);
    for (const quota of quotas) await engine.remove(`sys/quotas/rate-limit/${quota}`).catch(() => undefined);
    const inventory = await inventoryOf(engine);
    const checks = [...inventory.checks, ...more];
    const trials = new Map<Check, Trial>();
    const failing = await failuresOf(checks, signal, async (check) => {
      const trial = await check.prepare(engine);
      await trial(engine);
      trials.set(check, trial);
    });
    return new Baseline(inventory, inOrderOf(checks, trials), failing, signal);
  }

  get passing(): readonly Check[] {
    return [...this.trials.keys()];
  }

  /** Repeats the passing checks with another release. @returns those that fail, with their reasons */
  regressions(engine: EngineClient): Promise<ReadonlyMap<Check, string>> {
    return failuresOf(this.passing, this.signal, async (check) => await this.trials.get(check)?.(engine));
  }
}

async function failuresOf(checks: readonly Check[], signal: AbortSignal, attempt: (check: Check) => Promise<unknown>) {
  const failures = new Map<Check, string>();
  const waiting = checks.values();
  const work = async () => {
    for (const check of waiting) {
      signal.throwIfAborted();
      await attempt(check).catch((error: unknown) => failures.set(check, reasonForReport(error)));
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  return inOrderOf(checks, failures);
}

function inOrderOf<T>(checks: readonly Check[], found: ReadonlyMap<Check, T>): ReadonlyMap<Check, T> {
  return new Map(checks.flatMap((check) => (found.has(check) ? [[check, found.get(check) as T] as const] : [])));
}
