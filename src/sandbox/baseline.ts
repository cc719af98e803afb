import type { EngineClient } from '../engine/index.js';
import { inventoryOf } from './checks.js';
import {
  type Check,
  type CheckKind,
  Failure,
  isInternalError,
  reasonForReport,
  type Scope,
  type Trial,
} from './probes/check.js';
import type { Inventory } from './probes/survey.js';

const AT_ONCE = 4;

/** The scope of a deploy's upgrade trial: no secret leaves the sandbox, and a large cluster does not delay the deploy. */
export const TRIAL: Scope = { readsSecrets: false, budgetMs: 60_000, most: 100 };

/** Checks that run whatever the budget. */
const REQUIRED: readonly CheckKind[] = ['mount', 'policy', 'login', 'database', 'identity', 'audit'];

/** The part of the budget after which no further role, key or token is tried, so that settings are still compared. */
const BUDGET_FOR_USES = 2 / 3;

/** A check that has failed. */
export interface FailedCheck extends Check {
  readonly reason: string;
  /** Whether the engine has answered with status 500. */
  readonly isInternal: boolean;
  /** What to do, where the check knows. `CLI` stands for `vault` or `bao`. */
  readonly remedy: string | undefined;
  /** Checks whose failure would explain this one, as `KIND SUBJECT`. */
  readonly explainedBy: readonly string[];
}

/** Something that the checks say nothing about. */
export interface Gap {
  readonly kind: CheckKind | 'list';
  readonly subject: string;
  readonly reason: string;
}

/** Whether a gap may hide a lost request or a wider policy, so that no verdict is possible. */
export function preventsVerdict({ kind }: { readonly kind: string }): boolean {
  return ['list', 'policy', 'request'].includes(kind);
}

/** What works in a copy with the current release. A check that fails later, and not here, is a regression. */
export class Baseline {
  readonly #trials = new Map<Check, Trial>();
  readonly #failing = new Map<Check, unknown>();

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
    const started = performance.now();
    await liftRateLimits(engine);
    const inventory = await inventoryOf(engine, scope);
    inventory.checks.push(...(typeof more === 'function' ? await more(inventory) : more));
    const baseline = new Baseline(inventory, signal);
    const [trials, failing] = [baseline.#trials, baseline.#failing];
    const prepare = async (check: Check) => {
      const { kind, subject, isEssential } = check;
      const ends = started + scope.budgetMs * (kind === 'object' ? 1 : BUDGET_FOR_USES);
      if (!isEssential && !REQUIRED.includes(kind) && performance.now() > ends) {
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

  /** Checks that fail with the current release. */
  get failing(): FailedCheck[] {
    return this.#inOrder(this.#failing);
  }

  /** What is in use and was not tried, or only with a substitute. @param release the current one */
  untried(release: string): Gap[] {
    return [
      ...this.inventory.unseen.map((list) => ({ kind: 'list' as const, ...list })),
      // No client relies on a request that the current release rejects.
      ...this.failing
        .filter(({ kind }) => kind !== 'limit' && kind !== 'client')
        .map(({ kind, subject, reason, isEssential }) => ({
          kind: isEssential ? 'policy' : kind,
          subject,
          reason: `it fails with ${release} in the copy: ${reason}`,
        })),
      ...this.inventory.skipped,
      ...this.passing.flatMap(({ kind, subject, caveat }) => (caveat ? { kind, subject, reason: caveat } : [])),
    ];
  }

  /**
   * Repeats the passing checks with another release.
   *
   * @param isWanted which of them. @default all
   * @returns those that fail
   */
  async regressions(engine: EngineClient, isWanted: (check: Check) => boolean = () => true): Promise<FailedCheck[]> {
    const failures = new Map<Check, unknown>();
    for (const checks of phasesOf(this.passing.filter(isWanted))) {
      await this.#each(checks, failures, async (check) => await this.#trials.get(check)?.(engine));
    }
    return this.#inOrder(failures);
  }

  async #each(checks: readonly Check[], failures: Map<Check, unknown>, attempt: (check: Check) => Promise<unknown>) {
    const suspects: Check[] = [];
    const work = async (queue: Iterable<Check>) => {
      for (const check of queue) {
        this.signal.throwIfAborted();
        await attempt(check).catch((error: unknown) => {
          if (queue !== suspects && isInternalError(error)) suspects.push(check);
          else failures.set(check, error);
        });
      }
    };
    const waiting = checks.values();
    await Promise.all(Array.from({ length: AT_ONCE }, () => work(waiting)));
    // Our own concurrent writes can conflict in the storage, so an internal error counts only if it also occurs alone.
    await work(suspects);
  }

  #inOrder(errors: ReadonlyMap<Check, unknown>): FailedCheck[] {
    return this.inventory.checks.flatMap((check) => (errors.has(check) ? failed(check, errors.get(check)) : []));
  }
}

function failed(check: Check, error: unknown): FailedCheck {
  const { kind, subject, policies = [] } = check;
  const known = error instanceof Failure ? error : undefined;
  const explainedBy = [
    ...policies.map((name) => `policy ${name}`),
    ...(kind === 'object' ? [`database ${subject}`] : []),
    ...(['role', 'ciphertext', 'key'].includes(kind) ? [`object ${subject}`] : []),
    ...(known?.explainedBy ?? []),
  ];
  return {
    ...check,
    reason: reasonForReport(error),
    isInternal: isInternalError(error),
    remedy: known?.remedy,
    explainedBy,
  };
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
