import { type EngineClient, EngineError, EngineUnreachable, releaseName } from '../../engine/index.js';
import type { Enclosure } from '../../sandbox/index.js';
import {
  type Check,
  type Copy,
  type Inventory,
  inventoryOf,
  NotServing,
  reasonForReport,
  type Trial,
} from '../../sandbox/index.js';
import { QuorateError, seconds } from '../../schema/index.js';
import { refusal } from './input-files.js';
import { loginCheck, type NamedLogin } from './logins.js';
import { type Break, cureOf, cureOfStart, type Run, type Untried } from './report.js';
import type { Program } from './route.js';
import { archiveOf, type ForeignSnapshot } from './snapshot.js';

/** What a walk needs of the user. */
export interface WalkOrder {
  readonly logins: readonly NamedLogin[];
  /** With an auto-seal: a token of the cluster, to use in the copy in the place of recovery shares. */
  readonly token: string | undefined;
  /** Asks for the unseal shares or recovery shares. */
  shares(seal: ForeignSnapshot['seal']): Promise<readonly string[]>;
  progress(line: string): void;
  readonly signal: AbortSignal;
}

const AT_ONCE = 4;

/** One copy on its way through the releases, and what it meets. */
export class Walk {
  readonly runs: Run[] = [];
  readonly breaks: Break[] = [];
  readonly untried: Untried[] = [];
  readonly tried: Partial<Record<Check['kind'], number>> = {};
  readonly #trials = new Map<Check, Trial>();
  #shares: readonly string[] = [];
  #token = '';
  /** Milliseconds since the epoch. */
  #tokenEnds = Number.POSITIVE_INFINITY;
  #memory = 0;

  constructor(
    private readonly order: WalkOrder,
    private readonly enclosure: Enclosure,
    private readonly copy: Copy,
    private readonly snapshot: ForeignSnapshot,
  ) {}

  async along([present, ...later]: readonly Program[]): Promise<Inventory> {
    if (present === undefined) throw new Error('a route begins with the present release');
    const watch = setInterval(() => {
      this.#memory = Math.max(this.#memory, this.enclosure.memory());
    }, 100);
    try {
      const inventory = await this.#control(present);
      for (const program of later) if (!(await this.#upgrade(program))) break;
      // Everything fails with a token that has ended, which is no fault of a release.
      if (Date.now() < this.#tokenEnds) return inventory;
      throw refusal(
        'the token in VAULT_TOKEN ended during the rehearsal',
        'Give one that lives longer, or recovery shares.',
      );
    } finally {
      clearInterval(watch);
      await this.copy.engine.close();
    }
  }

  get #engine(): EngineClient {
    return this.copy.engine.withToken(this.#token);
  }

  async #control(program: Program): Promise<Inventory> {
    const { order, snapshot, untried } = this;
    const name = releaseName(program.release);
    if (snapshot.release === null) {
      untried.push({
        kind: 'version',
        subject: name,
        reason:
          'it stands in for the present release: Vault before 1.9 does not record its version. Give yours with --program FILE',
      });
    }
    if (snapshot.seal.type === 'shamir' || !order.token) this.#shares = await order.shares(snapshot.seal);
    const took = await this.#openSomehow(program).catch((cause: unknown) => {
      throw cause instanceof NotServing ? notOpened(name, snapshot.seal.type, cause) : cause;
    });
    const engine = this.#engine;
    // The cluster's rate limits would refuse our many requests.
    const quotas = await engine.list('sys/quotas/rate-limit').catch(() => []);
    for (const quota of quotas) await engine.remove(`sys/quotas/rate-limit/${quota}`).catch(() => undefined);
    const inventory = await inventoryOf(engine);
    untried.push(...inventory.unseen.map((list) => ({ kind: 'list' as const, ...list })));
    const checks = [
      ...inventory.checks,
      ...order.logins.map((login) => loginCheck(login, (tls) => this.copy.client(tls))),
    ];
    order.progress(`${name} leads after ${seconds(took)}; ${checks.length} checks`);
    const trials = new Map<Check, Trial>();
    const failures = await this.#failures(checks, async (check) => {
      const trial = await check.prepare(engine);
      await trial(engine);
      trials.set(check, trial);
    });
    for (const check of checks) {
      const trial = trials.get(check);
      if (trial === undefined)
        untried.push({
          kind: check.kind,
          subject: check.subject,
          reason: `it fails with ${name} in the copy: ${failures.get(check)}`,
        });
      else {
        this.#trials.set(check, trial);
        this.tried[check.kind] = (this.tried[check.kind] ?? 0) + 1;
      }
    }
    this.#record(program, took, trials.size, 0);
    return inventory;
  }

  /** An engine that cannot audit refuses every request, also the one that would disable the device. */
  async #openSomehow(program: Program): Promise<number> {
    try {
      return await this.#open(program, true);
    } catch (error) {
      if (!(await this.copy.auditFailed())) throw error;
      const reason = 'none of them works behind the fence, so the copy ran without them';
      this.untried.push({ kind: 'audit', subject: 'sys/audit', reason });
      this.order.progress('no audit device works behind the fence: beginning again without them');
      return await this.#open(program, false);
    }
  }

  /** Restores the snapshot, opens it, and gets a token. @returns milliseconds of the restart */
  async #open(program: Program, audit: boolean): Promise<number> {
    const { copy, order, snapshot } = this;
    order.progress(
      `restoring ${Math.ceil(snapshot.bytes / 1e6)} MB into ${releaseName(program.release)}, the present release`,
    );
    await copy.restore(program, () => archiveOf(snapshot, audit, order.signal));
    const took = await this.#restart(program);
    this.#token = this.#shares.length > 0 ? await copy.rootToken(this.#shares) : (order.token ?? '');
    const { ttl } = await this.#engine.token.lookupSelf().catch((cause: unknown) => {
      throw refusal(
        `the copy refuses the token: ${reasonForReport(cause)}`,
        'A token in VAULT_TOKEN has to be older than the snapshot, valid now, and not bound to addresses. Or give recovery shares, from which the copy makes a root token of its own: unset VAULT_TOKEN, or add --shares FILE.',
        cause,
      );
    });
    if (ttl > 0) this.#tokenEnds = Date.now() + (ttl - 1) * 1000;
    return took;
  }

  async #restart(program: Program): Promise<number> {
    await this.enclosure.stop();
    this.#memory = 0;
    return await this.copy.restart(program, this.#shares);
  }

  /** @returns whether the release serves */
  async #upgrade(program: Program): Promise<boolean> {
    const { release } = program;
    const name = releaseName(release);
    this.order.progress(`upgrading the copy to ${name}`);
    let took: number;
    try {
      took = await this.#restart(program);
      await this.#engine.token.lookupSelf();
    } catch (error) {
      this.order.signal.throwIfAborted();
      if (!isOfEngine(error)) throw error;
      const reason = error instanceof NotServing ? error.message : reasonForReport(error);
      this.breaks.push({
        release: name,
        kind: 'start',
        subject: name,
        reason,
        cure: cureOfStart(release, this.snapshot.seal.type, reason),
      });
      this.#record(program, null, 0, this.#trials.size);
      return false;
    }
    this.order.progress(`${name} leads after ${seconds(took)}; ${this.#trials.size} checks`);
    const failures = await this.#failures(
      [...this.#trials.keys()],
      async (check) => await this.#trials.get(check)?.(this.#engine),
    );
    for (const check of this.#trials.keys()) {
      const { kind, subject } = check;
      const reason = failures.get(check);
      // What is in a mount that does not answer fails for the same reason.
      const isTold = this.breaks.some(
        (one) =>
          (one.kind === kind && one.subject === subject) || (one.kind === 'mount' && subject.startsWith(one.subject)),
      );
      if (reason !== undefined && !isTold)
        this.breaks.push({ release: name, kind, subject, reason, cure: cureOf(check, reason, release) });
    }
    this.#record(program, took, this.#trials.size - failures.size, failures.size);
    return true;
  }

  /** Tries checks, some at a time. @returns the reasons of those that fail */
  async #failures(checks: readonly Check[], attempt: (check: Check) => Promise<unknown>): Promise<Map<Check, string>> {
    const failures = new Map<Check, string>();
    const waiting = checks.values();
    const work = async () => {
      for (const check of waiting) {
        this.order.signal.throwIfAborted();
        await attempt(check).catch((error: unknown) => failures.set(check, reasonForReport(error)));
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, work));
    return failures;
  }

  #record({ release }: Program, restart_ms: number | null, passed: number, failed: number): void {
    this.runs.push({
      release: releaseName(release),
      restart_ms,
      memory_bytes: Math.max(this.#memory, this.enclosure.memory()),
      passed,
      failed,
    });
  }
}

/** Whether the engine has failed, and not the fence or this computer. */
function isOfEngine(error: unknown): boolean {
  if (error instanceof QuorateError) return error.code === 'QRT-WRONG-SHARE';
  return [NotServing, EngineError, EngineUnreachable].some((kind) => error instanceof kind);
}

function notOpened(release: string, seal: string, cause: NotServing): QuorateError {
  const key =
    "Check that the seal's stanza and credentials name the key of this cluster, and that this computer reaches it. ";
  return refusal(
    `${release}, the present release, does not serve the copy:\n${cause.message}`,
    `${seal === 'shamir' ? '' : key}If the servers run another build, such as Enterprise, give it with --program FILE.`,
    cause,
  );
}
