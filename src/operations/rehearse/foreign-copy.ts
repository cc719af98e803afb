import { describeProgress, type EngineClient, type EngineTls, releaseName } from '../../engine/index.js';
import {
  type Isolation,
  NAME,
  NotServing,
  type Program,
  reasonForReport,
  Sandbox,
  type SandboxSettings,
  type Scope,
  SERVING_MS,
  SPACE_FACTOR,
} from '../../sandbox/index.js';
import { type EngineRelease, type QuorateError, sizeIn } from '../../schema/index.js';
import { AuditSinks } from './audit-sinks.js';
import { refusal } from './input-files.js';
import { isolationLine, type RehearsalReport, type Untried } from './report.js';
import { programOf } from './route.js';
import { endpointOf, type ServerSettings } from './server-settings.js';
import { archiveOf, type ForeignSnapshot } from './snapshot.js';

/** How many roles, keys, entities or policies of one list are tried. */
const MOST = 1_000;

/** What the user provides to open a snapshot. */
export interface OpenRequest {
  readonly settings: ServerSettings;
  /** With an auto-seal: a token of the cluster, to use in the copy instead of recovery shares. */
  readonly token: string | undefined;
  /** Asks for the unseal shares or recovery shares. A check of a backup may get none. */
  shares(seal: ForeignSnapshot['seal']): Promise<readonly string[]>;
  readonly programs: readonly Program[];
  readonly env: NodeJS.ProcessEnv;
  progress(line: string): void;
  readonly signal: AbortSignal;
}

type CopyRequest = Omit<OpenRequest, 'settings'> & {
  readonly settings: SandboxSettings & Pick<ServerSettings, 'endpoints'>;
};

/** A snapshot of a cluster that Quorate does not manage, in the sandbox. The caller closes it, and then the sandbox. */
export class ForeignCopy {
  /** What had to be left out to open it. */
  readonly untried: Untried[] = [];
  /** Whether an engine has been given the snapshot. Until then, no failure is the snapshot's. */
  hasData = false;
  #shares: readonly string[] = [];
  #token = '';
  /** Milliseconds since the epoch. */
  #tokenEnds = Number.POSITIVE_INFINITY;

  private constructor(
    private readonly request: CopyRequest,
    readonly snapshot: ForeignSnapshot,
    readonly sandbox: Sandbox,
    readonly fence: RehearsalReport['fence'],
    private readonly sinks: AuditSinks,
  ) {}

  /**
   * Verifies that the sandbox has the disk space, and cannot reach the cluster.
   *
   * @param addresses of the cluster, in addition to those in the snapshot
   */
  static async in(
    isolation: Isolation,
    snapshot: ForeignSnapshot,
    request: CopyRequest,
    addresses: readonly string[] = [],
  ) {
    await isolation.assertFree(SPACE_FACTOR * snapshot.bytes);
    await isolation.forbid([...snapshot.members, ...addresses].map(endpointOf));
    const reaches = request.settings.endpoints.map(({ address, port }) => `${address}:${port}`);
    const fence = { ...isolation.proof, reaches };
    request.progress(isolationLine(fence));
    const sandbox = await Sandbox.in(isolation, request.signal);
    return new ForeignCopy(request, snapshot, sandbox, fence, await AuditSinks.open(isolation.root));
  }

  /** A client with the token, once {@link open} has got one. */
  get engine(): EngineClient {
    return this.sandbox.engine.withToken(this.#token);
  }

  get hasToken(): boolean {
    return this.#token !== '';
  }

  /** Checks may read secrets here: the user has the key, and runs this where production data is allowed. */
  get scope(): Scope {
    return {
      readsSecrets: true,
      budgetMs: Number.POSITIVE_INFINITY,
      most: MOST,
      connect: (tls: EngineTls) => this.sandbox.client(tls),
      recorded: (type, options) => this.sinks.recorded(type, options),
      largest: (uuid) => this.snapshot.largest.get(uuid) ?? [],
    };
  }

  /** The binary of a release. @throws as {@link programOf} */
  program(release: EngineRelease): Promise<Program> {
    const { programs, env, signal, progress } = this.request;
    const onProgress = (event: Parameters<typeof describeProgress>[0]) =>
      progress(`${releaseName(release)}: ${describeProgress(event)}`);
    return programOf(release, programs, { env, signal, onProgress });
  }

  /** Has an empty engine take the snapshot, which needs no key. @throws NotServing */
  async restore(program: Program, audit = true): Promise<void> {
    const { sandbox, request, snapshot } = this;
    const name = releaseName(program.release);
    request.progress(`restoring ${sizeIn(snapshot.bytes, 'MB')} into ${name}, the current release`);
    const { raft } = await sandbox.initialize(program, request.settings);
    this.hasData = true;
    const limits = { signal: request.signal, deadlineMs: SERVING_MS };
    await sandbox.restore(() =>
      raft.snapshotRestore(archiveOf(snapshot, audit, request.signal), { force: true }, limits),
    );
  }

  /**
   * Asks for the shares, unless a token replaces them. Restores the snapshot, unseals it, and gets a token if there are
   * shares or the user gave one.
   *
   * @returns milliseconds of the restart
   * @throws QuorateError `QRT-REHEARSE`, whose cause is {@link NotServing} if the engine does not open the data
   */
  async open(program: Program): Promise<number> {
    const { request, snapshot } = this;
    if (snapshot.seal.type === 'shamir' || !request.token) this.#shares = await request.shares(snapshot.seal);
    const withoutAudit = async (error: unknown) => {
      // An engine that cannot audit rejects every request, also the one that would disable the device.
      if (!(await this.sandbox.auditFailed())) throw error;
      const reason = 'none of them works in the sandbox, so the copy ran without them';
      this.untried.push({ kind: 'audit', subject: 'sys/audit', reason });
      request.progress('no audit device works in the sandbox: starting again without them');
      return await this.#open(program, false);
    };
    return await this.#open(program, true)
      .catch(withoutAudit)
      .catch((cause: unknown) => {
        throw cause instanceof NotServing ? notOpened(releaseName(program.release), snapshot.seal.type, cause) : cause;
      });
  }

  /** Starts a binary on the same data. @returns milliseconds until it is active */
  restart(program: Program): Promise<number> {
    return this.sandbox.restart(program, this.request.settings, this.#shares);
  }

  async cluster(): Promise<RehearsalReport['cluster']> {
    const { cluster_name: name = '', cluster_id: id = '' } = await this.sandbox.engine.sealStatus();
    return { name, id };
  }

  /** Everything fails with a token that has expired, which is no fault of a release. @throws QuorateError `QRT-REHEARSE` */
  assertTokenLasted(): void {
    if (Date.now() < this.#tokenEnds) return;
    throw refusal(
      'the token in VAULT_TOKEN expired during the rehearsal',
      'Use one with a longer TTL, or recovery shares.',
    );
  }

  async close(): Promise<void> {
    await this.sandbox.engine.close();
    await this.sinks.close();
  }

  /**
   * On the servers, a socket or syslog device keeps the engine serving when another device fails. In the sandbox the
   * first has no collector and the second times out under load, so a device that discards everything takes their part.
   */
  async #addStandIn(): Promise<void> {
    const devices = await this.engine.audit.list().catch(() => ({}));
    if (Object.values(devices).every(({ type }) => type === 'file')) return;
    await this.engine.audit.enable(NAME, { type: 'file', options: { file_path: 'discard' } }).catch(() => undefined);
  }

  async #open(program: Program, audit: boolean): Promise<number> {
    await this.restore(program, audit);
    const took = await this.restart(program);
    this.#token = this.#shares.length > 0 ? await this.sandbox.rootToken(this.#shares) : (this.request.token ?? '');
    if (!this.hasToken) return took;
    const { ttl } = await this.engine.token.lookupSelf().catch((cause: unknown) => {
      throw refusal(
        `the copy refuses the token: ${reasonForReport(cause)}`,
        'A token in VAULT_TOKEN has to be older than the snapshot, valid now, and not bound to addresses. Or give recovery shares, from which the copy generates its own root token: unset VAULT_TOKEN, or add --shares FILE.',
        cause,
      );
    });
    if (ttl > 0) this.#tokenEnds = Date.now() + (ttl - 1) * 1000;
    await this.#addStandIn();
    return took;
  }
}

/** @throws QuorateError `QRT-REHEARSE` unless the configuration has the seal of the snapshot */
export function assertSameSeal({ seal: { type } }: ForeignSnapshot, settings: ServerSettings): void {
  if (type === settings.seal) return;
  throw refusal(
    `the snapshot is sealed by ${type}, and ${settings.traits ? `the configuration has ${settings.seal}` : 'no configuration was given'}`,
    type === 'shamir'
      ? 'Give the configuration of the servers that the snapshot is from, or none.'
      : `Specify a file with the servers' \`seal "${type}"\` stanza: --config FILE. Recovery shares do not unseal; only the seal's key opens this snapshot.`,
  );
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
