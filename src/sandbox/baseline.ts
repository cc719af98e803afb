import type { EngineClient } from '../engine/index.js';
import { inventoryOf } from './checks.js';
import { type Check, type CheckKind, Failure, reasonForReport, type Scope, type Trial } from './probes/check.js';
import type { Inventory } from './probes/survey.js';

const AT_ONCE = 4;

/** The scope of a deploy's upgrade trial: no secret leaves the sandbox, and a large cluster does not delay the deploy. */
export const TRIAL: Scope = { readsSecrets: false, budgetMs: 60_000, most: 100 };

/** Checks that run whatever the budget. */
const REQUIRED: readonly CheckKind[] = ['mount', 'policy', 'login', 'database', 'identity', 'audit'];

/** What works in a copy with the current release. A check that fails later, and not here, is a regression. */
export class Baseline {
  readonly #trials = new Map<Check, Trial>();
  readonly #failing = new Map<Check, string>();
  /** What to do about a regression, where its check knows. `CLI` stands for `vault` or `bao`. */
  readonly remedies = new Map<Check, string>();

  private constructor(
    readonly inventory: Inventory,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * Prepares and runs all checks.
   *
   * @param engine with a token that may do everything
   * @param more further checks, or a function that derives them from what the copy has
   */
  static async record(
    engine: EngineClient,
    more: readonly Check[] | ((inventory: Inventory) => Promise<readonly Check[]>),
    signal: AbortSignal,
    scope: Scope = TRIAL,
  ): Promise<Baseline> {
    const ends = performance.now() + scope.budgetMs;
    await liftRateLimits(engine);
    const inventory = await inventoryOf(engine, scope);
    inventory.checks.push(...(typeof more === 'function' ? await more(inventory) : more));
    const baseline = new Baseline(inventory, signal);
    const [trials, failing] = [baseline.#trials, baseline.#failing];
    const prepare = async (check: Check) => {
      const { kind, subject } = check;
      if (!REQUIRED.includes(kind) && performance.now() > ends) {
        return void inventory.skipped.push({ kind, subject, reason: 'the time for checks was used up' });
      }
      const trial = await check.prepare(engine);
      if (trial) trials.set(check, trial);
    };
    // Other checks change objects while they prepare, and writing an object back may affect them in turn. So objects
    // are recorded second, and only what still works after that counts.
    const [uses, objects] = phasesOf(inventory.checks);
    for (const checks of [interleaveByKind(uses), objects]) await baseline.#each(checks, failing, prepare);
    await baseline.#each(uses, failing, async (check) => await trials.get(check)?.(engine));
    for (const check of failing.keys()) trials.delete(check);
    return baseline;
  }

  get passing(): readonly Check[] {
    return this.inventory.checks.filter((check) => this.#trials.has(check));
  }

  /** Checks that fail with the current release, with their reasons. */
  get failing(): ReadonlyMap<Check, string> {
    return this.#inOrder(this.#failing);
  }

  /**
   * Repeats the passing checks with another release.
   *
   * @param isWanted which of them. @default all whose failure is a break
   * @returns those that fail, with their reasons
   */
  async regressions(
    engine: EngineClient,
    isWanted = (check: Check) => !check.isAdvisory,
  ): Promise<ReadonlyMap<Check, string>> {
    const failures = new Map<Check, string>();
    for (const checks of phasesOf(this.passing.filter(isWanted))) {
      await this.#each(checks, failures, async (check) => await this.#trials.get(check)?.(engine));
    }
    return this.#inOrder(failures);
  }

  async #each(checks: readonly Check[], failures: Map<Check, string>, attempt: (check: Check) => Promise<unknown>) {
    const waiting = checks.values();
    const work = async () => {
      for (const check of waiting) {
        this.signal.throwIfAborted();
        await attempt(check).catch((error: unknown) => {
          failures.set(check, reasonForReport(error));
          if (error instanceof Failure) this.remedies.set(check, error.remedy);
        });
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
  }

  #inOrder(found: ReadonlyMap<Check, string>): ReadonlyMap<Check, string> {
    return new Map(
      this.inventory.checks.flatMap((check) => (found.has(check) ? [[check, found.get(check) ?? '']] : [])),
    );
  }
}

function phasesOf(checks: readonly Check[]): readonly [uses: Check[], objects: Check[]] {
  return [checks.filter(({ kind }) => kind !== 'object'), checks.filter(({ kind }) => kind === 'object')];
}

/** One check of each kind in turn, so that a budget cuts every kind short instead of leaving some out. */
function interleaveByKind(checks: readonly Check[]): Check[] {
  const counts = new Map<CheckKind, number>();
  const turns = checks.map((check) => {
    counts.set(check.kind, (counts.get(check.kind) ?? 0) + 1);
    return { check, turn: counts.get(check.kind) ?? 0 };
  });
  return turns.toSorted((a, b) => a.turn - b.turn).map(({ check }) => check);
}

/** The cluster's rate limits would reject our many requests. They stay, to be compared, with a rate that nobody reaches. */
async function liftRateLimits(engine: EngineClient): Promise<void> {
  for (const name of await engine.list('sys/quotas/rate-limit').catch(() => [])) {
    const path = `sys/quotas/rate-limit/${name}`;
    // Engines refill a quota of a much higher rate too slowly (measured with Vault 1.19.0).
    const lift = async () => await engine.write(path, { ...(await engine.read(path)), rate: 10_000, interval: 1 });
    await lift().catch(() => engine.remove(path).catch(() => undefined));
  }
}
