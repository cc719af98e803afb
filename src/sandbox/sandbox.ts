import { selfSigned } from '../custody/index.js';
import {
  decodeRootToken,
  EngineClient,
  EngineError,
  type EngineTls,
  EngineUnreachable,
  engineCapabilities,
  type SealStatus,
} from '../engine/index.js';
import { endOfOutput, waitUntil } from '../lib/index.js';
import { DATA, ENDED, ENGINE } from '../protocol/sandbox/network.js';
import { type EngineRelease, PORTS, QuorateError, reasonOf } from '../schema/index.js';
import type { Enclosure, Shared } from './enclosure.js';
import type { Isolation } from './isolation.js';

/** How long an engine may take to restore or unseal. Storage with millions of leases takes many minutes. */
export const SERVING_MS = 60 * 60_000;
const CALL_MS = 120_000;
const CERTIFICATE_MS = 7 * 24 * 3_600_000;

/** Log lines after which an engine will not serve, although it keeps running and retrying. */
const GIVEN_UP = /post-unseal setup failed|error while restoring raft snapshot/;
/** An engine without data logs this, too. */
const STAYS_SEALED = /failed to unseal core/;
/** Every revocation fails in the sandbox. Those errors are expected, and may quote connection strings. */
const EXPECTED = /expiration:|rollback:/;
/** An error, or the stack of a panic: Vault 1.21.4 panics when it cannot audit a generate-root request. */
const AUDIT_FAILED = /\[ERROR\].*audit|handleAuditNonLogical/i;
const KEPT_ERRORS = 50;

/** The binary of a release, on the host of the sandbox. */
export interface Program {
  readonly release: EngineRelease;
  readonly path: string;
}

/** What the engine needs in addition to storage and listener. */
export interface SandboxSettings extends Shared {
  /** Type of the seal; `shamir` whenever key shares have to unseal it. */
  readonly seal: string;
  /** Lines for its configuration. They contain secrets. */
  readonly hcl: string;
  /** Lines for its listener. @default none */
  readonly listener?: string;
  /** Files that these lines specify, by their path in the sandbox, below `/copy`. */
  readonly files: ReadonlyMap<string, Buffer | string>;
}

/** The engine did not start serving. */
export class NotServing extends QuorateError {
  /** @param reason its last errors, masked */
  constructor(readonly reason: string) {
    super(
      'QRT-DRILL',
      `the engine in the sandbox does not serve: ${reason}`,
      'The cluster was not changed. Check that this host can reach the seal, then run the command again.',
    );
  }
}

/** A single isolated engine, whose binary can be exchanged. Drills, rehearsals and upgrade trials all run in it. */
export class Sandbox<Host extends Enclosure = Isolation> {
  /** Errors that the current engine has logged. */
  private readonly errors: string[] = [];
  #auditFailed = false;
  #lastWords = '';
  #engine: EngineClient;

  private constructor(
    readonly isolation: Host,
    private readonly tls: { readonly certificate: string; readonly key: string },
    private readonly signal: AbortSignal,
  ) {
    this.#engine = this.client();
  }

  static async in<Host extends Enclosure>(isolation: Host, signal: AbortSignal): Promise<Sandbox<Host>> {
    return new Sandbox(isolation, await selfSigned('Quorate sandbox', ENGINE.address, CERTIFICATE_MS), signal);
  }

  /** The client of the current engine, without a token. */
  get engine(): EngineClient {
    return this.#engine;
  }

  /** A separate client, which the caller has to close. @param tls its certificate and key */
  client(tls: EngineTls = {}): EngineClient {
    const [address, { dial }] = [`https://${ENGINE.address}:${ENGINE.port}`, this.isolation];
    return new EngineClient({ address, tls: { ...tls, ca: this.tls.certificate }, dial, deadlineMs: CALL_MS });
  }

  /**
   * Starts an empty engine, and initializes it with keys that only this process has.
   *
   * @returns a client with its root token, for {@link restore}
   * @throws NotServing
   */
  async initialize(program: Program, settings: SandboxSettings): Promise<EngineClient> {
    await this.isolation.stop();
    await this.isolation.clearData();
    await this.#start(program, settings);
    await this.#until(() => true, GIVEN_UP);
    const kind = settings.seal === 'shamir' ? 'unseal' : 'recovery';
    const { shares, rootToken } = await this.engine
      .init({ kind, shares: 1, threshold: 1, protection: 'plaintext' }, { signal: this.signal })
      .catch((error: unknown) =>
        Promise.reject(error instanceof EngineError ? new NotServing(endOfOutput(reasonOf(error))) : error),
      );
    if (kind === 'unseal') await this.#unseal(shares);
    await this.#untilActive(GIVEN_UP);
    return this.engine.withToken(rootToken);
  }

  /** Replaces all data with a snapshot. @throws NotServing */
  async restore(upload: () => Promise<unknown>): Promise<void> {
    const { cluster_id: throwaway } = await this.engine.sealStatus({ signal: this.signal });
    await upload();
    // The engine responds before it replaces its storage. Then it seals itself, or has the snapshot's cluster id.
    await this.#until(({ sealed, cluster_id }) => sealed || (cluster_id ?? throwaway) !== throwaway, GIVEN_UP);
  }

  /** Waits until the engine is active or sealed after a {@link restore}. A sealed one needs a {@link restart}. */
  async serves(): Promise<boolean> {
    return !(await this.#until(async ({ sealed }) => sealed || (await this.#isActive()), GIVEN_UP)).sealed;
  }

  /**
   * Starts this binary on the data of the current engine, and waits until it is active.
   *
   * @param shares unseal shares; an auto-seal needs none
   * @returns milliseconds from its start until then
   * @throws NotServing, or QuorateError `QRT-WRONG-SHARE`
   */
  async restart(program: Program, settings: SandboxSettings, shares: readonly string[]) {
    await this.isolation.stop();
    const began = performance.now();
    await this.#start(program, settings);
    if (settings.seal === 'shamir') {
      await this.#until(() => true, GIVEN_UP);
      await this.#unseal(shares);
    }
    await this.#untilActive(new RegExp(`${GIVEN_UP.source}|${STAYS_SEALED.source}`));
    return Math.round(performance.now() - began);
  }

  /** Generates a root token that is only valid in the sandbox. @throws QuorateError `QRT-WRONG-SHARE` */
  async rootToken(shares: readonly string[]): Promise<string> {
    const ceremony = this.engine.generateRoot();
    const { nonce, otp = '' } = await ceremony.start();
    for (const share of shares) {
      const { complete, encoded_token } = await ceremony.update(share, nonce).catch(refusedShare);
      if (complete) return decodeRootToken(encoded_token, otp);
    }
    throw wrongShares();
  }

  /** Whether the engine has logged that an audit device does not work. */
  async auditFailed(): Promise<boolean> {
    await this.#follow();
    return this.#auditFailed;
  }

  /** Continues reading the engine's log. @returns the new lines */
  async #follow(): Promise<string> {
    const lines = (await this.isolation.output()).split('\n').filter((line) => line !== '' && !EXPECTED.test(line));
    this.#auditFailed ||= lines.some((line) => AUDIT_FAILED.test(line));
    const errors = lines.filter((line) => line.includes('[ERROR]') || STAYS_SEALED.test(line));
    this.errors.push(
      ...errors.map((line) => line.replace(/^\S+ \[\w+\] +/, '')).slice(0, KEPT_ERRORS - this.errors.length),
    );
    // What an engine prints before its log begins has no level. Its audit lines on standard output are JSON.
    // Azure's errors end with JSON between rules.
    const plain = lines.filter((line) => /^[^\s{}=-]/.test(line) && !/^\S+ \[[A-Z]+\]/.test(line));
    this.#lastWords = [this.#lastWords, ...plain].join('\n').slice(-4_000);
    return lines.join('\n');
  }

  async #start({ release, path }: Program, settings: SandboxSettings): Promise<void> {
    await this.#engine.close();
    this.#engine = this.client();
    this.errors.length = 0;
    this.#lastWords = '';
    const files = new Map(settings.files)
      .set('/copy/tls.crt', this.tls.certificate)
      .set('/copy/tls.key', this.tls.key)
      .set('/copy/copy.hcl', configuration(release, settings));
    for (const [name, content] of files) await this.isolation.write(name, content);
    await this.isolation.start(path, settings, ['server', '-config=/copy/copy.hcl']);
  }

  async #unseal(shares: readonly string[]): Promise<void> {
    const limits = { signal: this.signal, deadlineMs: SERVING_MS };
    for (const key of shares) {
      const { sealed } = await this.engine.unseal({ key }, limits).catch(refusedShare);
      if (!sealed) return;
    }
    throw wrongShares();
  }

  async #isActive(): Promise<boolean> {
    return (await this.engine.health({ signal: this.signal })).code === 200;
  }

  #untilActive(fatal: RegExp): Promise<SealStatus> {
    return this.#until(() => this.#isActive(), fatal);
  }

  async #until(holds: (status: SealStatus) => boolean | Promise<boolean>, fatal: RegExp): Promise<SealStatus> {
    const { signal } = this;
    const poll = async () => {
      const logged = await this.#follow();
      if (logged.includes(ENDED)) {
        const last = [...this.errors.slice(-2), this.#lastWords].join('\n');
        throw new NotServing(endOfOutput(last.replace(ENDED, 'it exited with '), 4));
      }
      if (fatal.test(logged)) throw new NotServing(endOfOutput([...new Set(this.errors)].join('\n'), 3));
      try {
        const status = await this.engine.sealStatus({ signal, deadlineMs: 5_000 });
        return (await holds(status)) ? status : undefined;
      } catch (error) {
        if (error instanceof EngineUnreachable || error instanceof EngineError) return undefined;
        throw error;
      }
    };
    const status = await waitUntil(poll, { deadlineMs: SERVING_MS, intervalMs: 50, signal });
    if (status) return status;
    throw new NotServing(`nothing happened for ${SERVING_MS / 60_000} min. ${endOfOutput(this.errors.join('\n'), 3)}`);
  }
}

/** Turns the engine's rejection of a share into an error that does not repeat the share. */
function refusedShare(error: unknown): never {
  if (!(error instanceof EngineError)) throw error;
  const isWrong = error.status === 400 || error.says('message authentication failed') || error.says('invalid key');
  throw isWrong ? wrongShares() : new NotServing(endOfOutput(reasonOf(error)));
}

function wrongShares(): QuorateError {
  return new QuorateError(
    'QRT-WRONG-SHARE',
    'the copy rejects the key shares: at least one share is wrong, belongs to another cluster, is out of date, or was given twice',
    'The cluster was not changed. Enter shares that were valid when the snapshot was taken.',
  );
}

/** A single node without limits on uploads, on which shares alone generate a root token. */
function configuration(release: EngineRelease, { hcl, listener = '' }: SandboxSettings): string {
  const { ceremoniesByListener, ceremoniesByReload } = engineCapabilities(release);
  return `api_addr = "https://${ENGINE.address}:${ENGINE.port}"
cluster_addr = "https://${ENGINE.address}:${PORTS.cluster}"
disable_mlock = true
${ceremoniesByReload ? 'enable_unauthenticated_access = ["generate-root"]' : ''}
storage "raft" {
  path = "${DATA}"
  node_id = "sandbox"
  performance_multiplier = 1
}
listener "tcp" {
  address = "${ENGINE.address}:${ENGINE.port}"
  tls_cert_file = "/copy/tls.crt"
  tls_key_file = "/copy/tls.key"
  http_read_timeout = "6h"
  max_request_duration = "6h"
  max_request_size = ${2 ** 40}
  ${ceremoniesByListener ? 'disable_unauthed_generate_root_endpoints = false' : ''}
  ${listener}
}
${hcl}
`;
}
