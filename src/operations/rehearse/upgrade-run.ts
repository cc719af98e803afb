import { type EngineClient, EngineError, EngineUnreachable, releaseName } from '../../engine/index.js';
import type { Program } from '../../sandbox/index.js';
import {
  Baseline,
  type Check,
  type Inventory,
  NotServing,
  reasonForReport,
  type Sandbox,
  SERVING_MS,
} from '../../sandbox/index.js';
import { hasCode, type QuorateError, seconds } from '../../schema/index.js';
import { refusal } from './input-files.js';
import { loginCheck, type NamedLogin } from './logins.js';
import { type Break, cureOf, cureOfStart, type Run, type Untried } from './report.js';
import type { ServerSettings } from './server-settings.js';
import { archiveOf, type ForeignSnapshot } from './snapshot.js';

/** What the user provides for a run. */
export interface RunOrder {
  readonly settings: ServerSettings;
  readonly logins: readonly NamedLogin[];
  /** With an auto-seal: a token of the cluster, to use in the copy instead of recovery shares. */
  readonly token: string | undefined;
  /** Asks for the unseal shares or recovery shares. */
  shares(seal: ForeignSnapshot['seal']): Promise<readonly string[]>;
  progress(line: string): void;
  readonly signal: AbortSignal;
}

/** One copy on its way through the releases, and what it meets. */
export class UpgradeRun {
  readonly runs: Run[] = [];
  readonly breaks: Break[] = [];
  readonly untried: Untried[] = [];
  readonly tried: Partial<Record<Check['kind'], number>> = {};
  #shares: readonly string[] = [];
  #token = '';
  /** Milliseconds since the epoch. */
  #tokenEnds = Number.POSITIVE_INFINITY;
  #memory = 0;

  constructor(
    private readonly order: RunOrder,
    private readonly copy: Sandbox,
    private readonly snapshot: ForeignSnapshot,
  ) {}

  async along([present, ...later]: readonly Program[]): Promise<Inventory> {
    if (present === undefined) throw new Error('a route begins with the current release');
    const watch = setInterval(() => {
      this.#memory = Math.max(this.#memory, this.copy.isolation.memory());
    }, 100);
    try {
      const baseline = await this.#control(present);
      for (const program of later) if (!(await this.#upgrade(program, baseline))) break;
      // Everything fails with a token that has ended, which is no fault of a release.
      if (Date.now() < this.#tokenEnds) return baseline.inventory;
      throw refusal(
        'the token in VAULT_TOKEN expired during the rehearsal',
        'Use one with a longer TTL, or recovery shares.',
      );
    } finally {
      clearInterval(watch);
      await this.copy.engine.close();
    }
  }

  get #engine(): EngineClient {
    return this.copy.engine.withToken(this.#token);
  }

  async #control(program: Program): Promise<Baseline> {
    const { order, snapshot, untried } = this;
    const name = releaseName(program.release);
    if (snapshot.release === null) {
      untried.push({
        kind: 'version',
        subject: name,
        reason:
          'it stands in for the current release: Vault before 1.9 does not record its version. Give yours with --program FILE',
      });
    }
    if (snapshot.seal.type === 'shamir' || !order.token) this.#shares = await order.shares(snapshot.seal);
    const took = await this.#openSomehow(program).catch((cause: unknown) => {
      throw cause instanceof NotServing ? notOpened(name, snapshot.seal.type, cause) : cause;
    });
    const logins = order.logins.map((login) => loginCheck(login, (tls) => this.copy.client(tls)));
    const baseline = await Baseline.record(this.#engine, logins, order.signal);
    const { inventory, passing, failing } = baseline;
    order.progress(`${name} is active after ${seconds(took)}; ${passing.length + failing.size} checks`);
    untried.push(...inventory.unseen.map((list) => ({ kind: 'list' as const, ...list })));
    for (const [{ kind, subject }, why] of failing) {
      untried.push({ kind, subject, reason: `it fails with ${name} in the copy: ${why}` });
    }
    for (const { kind } of passing) this.tried[kind] = (this.tried[kind] ?? 0) + 1;
    this.#record(program, took, passing.length, 0);
    return baseline;
  }

  /** An engine that cannot audit refuses every request, also the one that would disable the device. */
  async #openSomehow(program: Program): Promise<number> {
    try {
      return await this.#open(program, true);
    } catch (error) {
      if (!(await this.copy.auditFailed())) throw error;
      const reason = 'none of them works in the sandbox, so the copy ran without them';
      this.untried.push({ kind: 'audit', subject: 'sys/audit', reason });
      this.order.progress('no audit device works in the sandbox: starting again without them');
      return await this.#open(program, false);
    }
  }

  /** Restores the snapshot, opens it, and gets a token. @returns milliseconds of the restart */
  async #open(program: Program, audit: boolean): Promise<number> {
    const { copy, order, snapshot } = this;
    order.progress(
      `restoring ${Math.ceil(snapshot.bytes / 1e6)} MB into ${releaseName(program.release)}, the current release`,
    );
    const { raft } = await copy.initialize(program, order.settings);
    const limits = { signal: order.signal, deadlineMs: SERVING_MS };
    await copy.restore(() => raft.snapshotRestore(archiveOf(snapshot, audit, order.signal), { force: true }, limits));
    const took = await this.#restart(program);
    this.#token = this.#shares.length > 0 ? await copy.rootToken(this.#shares) : (order.token ?? '');
    const { ttl } = await this.#engine.token.lookupSelf().catch((cause: unknown) => {
      throw refusal(
        `the copy refuses the token: ${reasonForReport(cause)}`,
        'A token in VAULT_TOKEN has to be older than the snapshot, valid now, and not bound to addresses. Or give recovery shares, from which the copy generates its own root token: unset VAULT_TOKEN, or add --shares FILE.',
        cause,
      );
    });
    if (ttl > 0) this.#tokenEnds = Date.now() + (ttl - 1) * 1000;
    return took;
  }

  async #restart(program: Program): Promise<number> {
    await this.copy.isolation.stop();
    this.#memory = 0;
    return await this.copy.restart(program, this.order.settings, this.#shares);
  }

  /** @returns whether the release serves */
  async #upgrade(program: Program, baseline: Baseline): Promise<boolean> {
    const { release } = program;
    const name = releaseName(release);
    const checks = baseline.passing.length;
    this.order.progress(`upgrading the copy to ${name}`);
    let took: number;
    try {
      took = await this.#restart(program);
      await this.#engine.token.lookupSelf();
    } catch (error) {
      this.order.signal.throwIfAborted();
      if (!isOfEngine(error)) throw error;
      const reason = error instanceof NotServing ? error.reason : reasonForReport(error);
      this.breaks.push({
        release: name,
        kind: 'start',
        subject: name,
        reason,
        cure: cureOfStart(release, this.snapshot.seal.type, reason),
      });
      this.#record(program, null, 0, checks);
      return false;
    }
    this.order.progress(`${name} is active after ${seconds(took)}; ${checks} checks`);
    const failures = await baseline.regressions(this.#engine);
    for (const [check, reason] of failures) {
      const { kind, subject } = check;
      // What is in a mount that does not answer fails for the same reason.
      const isTold = this.breaks.some(
        (one) =>
          (one.kind === kind && one.subject === subject) || (one.kind === 'mount' && subject.startsWith(one.subject)),
      );
      if (!isTold) this.breaks.push({ release: name, kind, subject, reason, cure: cureOf(check, reason, release) });
    }
    this.#record(program, took, checks - failures.size, failures.size);
    return true;
  }

  #record({ release }: Program, restart_ms: number | null, passed: number, failed: number): void {
    this.runs.push({
      release: releaseName(release),
      restart_ms,
      memory_bytes: Math.max(this.#memory, this.copy.isolation.memory()),
      passed,
      failed,
    });
  }
}

/** Whether the engine has failed, and not the sandbox or this host. */
function isOfEngine(error: unknown): boolean {
  if (hasCode(error, 'QRT-WRONG-SHARE')) return true;
  return [NotServing, EngineError, EngineUnreachable].some((kind) => error instanceof kind);
}

function notOpened(release: string, seal: string, cause: NotServing): QuorateError {
  const key =
    "Check that the seal's stanza and credentials specify the key of this cluster, and that this host reaches it. ";
  return refusal(
    `${release}, the current release, does not serve the copy:\n${cause.reason}`,
    `${seal === 'shamir' ? '' : key}If the servers run another build, such as Enterprise, give it with --program FILE.`,
    cause,
  );
}
