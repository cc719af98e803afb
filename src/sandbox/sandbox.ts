import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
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
import type { Program } from '../operations/rehearse/route.js';
import type { ServerSettings } from '../operations/rehearse/server-settings.js';
import { type EngineRelease, PORTS, QuorateError, reasonOf } from '../schema/index.js';
import { COPY, type Enclosure } from './isolation.js';
import { ENDED } from './network/protocol.js';

/** How long an engine may take to restore, unseal or migrate. Stores with millions of leases take many minutes. */
const SERVING_MS = 60 * 60_000;
const CALL_MS = 120_000;
const CERTIFICATE_MS = 7 * 24 * 3_600_000;

/** Lines after which an engine will not serve, although it keeps running and trying. */
const GIVEN_UP = /post-unseal setup failed|error while restoring raft snapshot/;
/** An engine without data says this, too. */
const STAYS_SEALED = /failed to unseal core/;
/** The fence makes every revocation fail. Those errors are expected, and may quote connection strings. */
const EXPECTED = /expiration:|rollback:/;
/** An error, or the stack of a panic: Vault 1.21.4 has one when it cannot audit a ceremony. */
const AUDIT_FAILED = /\[ERROR\].*audit|handleAuditNonLogical/i;
const KEPT_ERRORS = 50;

/** The engine did not come to serve. The message holds its last errors, masked. */
export class NotServing extends Error {}

/** A single engine in an enclosure, whose program can be exchanged. */
export class Copy {
  /** Errors that the present engine has logged. */
  private readonly errors: string[] = [];
  #auditFailed = false;
  #lastWords = '';
  #engine: EngineClient;

  private constructor(
    private readonly enclosure: Enclosure,
    private readonly settings: ServerSettings,
    private readonly ca: string,
    private readonly signal: AbortSignal,
  ) {
    this.#engine = this.client();
  }

  static async in(enclosure: Enclosure, settings: ServerSettings, signal: AbortSignal): Promise<Copy> {
    const { certificate, key } = await selfSigned('Quorate rehearsal', COPY.address, CERTIFICATE_MS);
    await mkdir(join(enclosure.root, 'copy'), { recursive: true });
    for (const [path, content] of [
      ...settings.files,
      ['/copy/tls.crt', certificate],
      ['/copy/tls.key', key],
    ] as const) {
      await writeFile(join(enclosure.root, path), content, { mode: 0o600 });
    }
    return new Copy(enclosure, settings, certificate, signal);
  }

  /** The client of the present engine, without a token. */
  get engine(): EngineClient {
    return this.#engine;
  }

  /** A client of its own, which the caller has to close. @param tls its certificate and key */
  client(tls: EngineTls = {}): EngineClient {
    const address = `https://${COPY.address}:${COPY.port}`;
    return new EngineClient({ address, tls: { ...tls, ca: this.ca }, dial: this.enclosure.dial, deadlineMs: CALL_MS });
  }

  /** Replaces all data with a snapshot. It takes a {@link restart} to open it. @throws NotServing */
  async restore(program: Program, archive: () => Readable): Promise<void> {
    const { signal } = this;
    await this.enclosure.stop();
    await rm(join(this.enclosure.root, 'copy/data'), { recursive: true, force: true });
    await mkdir(join(this.enclosure.root, 'copy/data'));
    await this.#start(program);
    await this.#until(() => true, GIVEN_UP);
    const kind = this.settings.seal === 'shamir' ? 'unseal' : 'recovery';
    const { shares, rootToken } = await this.engine
      .init({ kind, shares: 1, threshold: 1, protection: 'plaintext' }, { signal })
      .catch((error: unknown) =>
        Promise.reject(error instanceof EngineError ? new NotServing(endOfOutput(reasonOf(error))) : error),
      );
    if (kind === 'unseal') await this.#unseal(shares);
    const { cluster_id: throwaway } = await this.#untilActive(GIVEN_UP);
    await this.engine
      .withToken(rootToken)
      .raft.snapshotRestore(archive(), { force: true }, { signal, deadlineMs: SERVING_MS });
    // The engine answers before it replaces its storage. Then it seals itself, or has the id of the snapshot's cluster.
    await this.#until(({ sealed, cluster_id }) => sealed || (cluster_id ?? throwaway) !== throwaway, GIVEN_UP);
  }

  /**
   * Starts this program on the data of the stopped engine, and waits until it leads.
   *
   * @param shares unseal shares; an auto-seal needs none
   * @returns milliseconds from its start until then
   * @throws NotServing, or QuorateError `QRT-WRONG-SHARE`
   */
  async restart(program: Program, shares: readonly string[]): Promise<number> {
    const began = performance.now();
    await this.#start(program);
    if (this.settings.seal === 'shamir') {
      await this.#until(() => true, GIVEN_UP);
      await this.#unseal(shares);
    }
    await this.#untilActive(new RegExp(`${GIVEN_UP.source}|${STAYS_SEALED.source}`));
    return Math.round(performance.now() - began);
  }

  /** Makes a root token that only the copy knows. @throws QuorateError `QRT-WRONG-SHARE` */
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

  /** Reads on in the engine's log. @returns the new lines */
  async #follow(): Promise<string> {
    const lines = (await this.enclosure.output()).split('\n').filter((line) => line !== '' && !EXPECTED.test(line));
    this.#auditFailed ||= lines.some((line) => AUDIT_FAILED.test(line));
    const errors = lines.filter((line) => line.includes('[ERROR]') || STAYS_SEALED.test(line));
    this.errors.push(
      ...errors.map((line) => line.replace(/^\S+ \[\w+\] +/, '')).slice(0, KEPT_ERRORS - this.errors.length),
    );
    // What an engine says before its log begins has no level. Its audit lines on standard output are JSON.
    const plain = lines.filter((line) => /^[^\s{=]/.test(line) && !/^\S+ \[[A-Z]+\]/.test(line));
    this.#lastWords = [this.#lastWords, ...plain].join('\n').slice(-4_000);
    return lines.join('\n');
  }

  async #start({ release, path }: Program): Promise<void> {
    await this.#engine.close();
    this.#engine = this.client();
    this.errors.length = 0;
    this.#lastWords = '';
    await writeFile(join(this.enclosure.root, 'copy/engine.hcl'), configuration(release, this.settings.hcl), {
      mode: 0o600,
    });
    await this.enclosure.start(path, ['server', '-config=/copy/engine.hcl']);
  }

  async #unseal(shares: readonly string[]): Promise<void> {
    for (const key of shares) {
      const { sealed } = await this.engine
        .unseal({ key }, { signal: this.signal, deadlineMs: SERVING_MS })
        .catch(refusedShare);
      if (!sealed) return;
    }
    throw wrongShares();
  }

  #untilActive(fatal: RegExp): Promise<SealStatus> {
    return this.#until(async () => (await this.engine.health({ signal: this.signal })).code === 200, fatal);
  }

  async #until(holds: (status: SealStatus) => boolean | Promise<boolean>, fatal: RegExp): Promise<SealStatus> {
    const { signal } = this;
    const look = async () => {
      const said = await this.#follow();
      if (said.includes(ENDED))
        throw new NotServing(
          endOfOutput([...this.errors.slice(-2), this.#lastWords].join('\n').replace(ENDED, 'it ended with '), 4),
        );
      if (fatal.test(said)) throw new NotServing(endOfOutput([...new Set(this.errors)].join('\n'), 3));
      try {
        const status = await this.engine.sealStatus({ signal, deadlineMs: 5_000 });
        return (await holds(status)) && (await this.engine.sealStatus({ signal }));
      } catch (error) {
        if (error instanceof EngineUnreachable || error instanceof EngineError) return false;
        throw error;
      }
    };
    const status = await waitUntil(async () => (await look()) || undefined, {
      deadlineMs: SERVING_MS,
      intervalMs: 50,
      signal,
    });
    if (status) return status;
    throw new NotServing(`nothing happened for ${SERVING_MS / 60_000} min. ${endOfOutput(this.errors.join('\n'), 3)}`);
  }
}

function refusedShare(error: unknown): never {
  if (!(error instanceof EngineError)) throw error;
  const isWrong = error.status === 400 || error.says('message authentication failed') || error.says('invalid key');
  throw isWrong ? wrongShares() : new NotServing(endOfOutput(reasonOf(error)));
}

function wrongShares(): QuorateError {
  return new QuorateError(
    'QRT-WRONG-SHARE',
    'the copy refuses the shares: one is wrong, was given twice, or belongs to another cluster or another time',
    'Give shares that were in force when the snapshot was taken.',
  );
}

/** A single node without limits on uploads, at which shares alone make a root token. */
function configuration(release: EngineRelease, settings: string): string {
  const { ceremoniesByListener, ceremoniesByReload } = engineCapabilities(release);
  return `api_addr = "https://${COPY.address}:${COPY.port}"
cluster_addr = "https://${COPY.address}:${PORTS.cluster}"
disable_mlock = true
${ceremoniesByReload ? 'enable_unauthenticated_access = ["generate-root"]' : ''}
storage "raft" {
  path = "/copy/data"
  node_id = "rehearsal"
  performance_multiplier = 1
}
listener "tcp" {
  address = "${COPY.address}:${COPY.port}"
  tls_cert_file = "/copy/tls.crt"
  tls_key_file = "/copy/tls.key"
  http_read_timeout = "6h"
  max_request_duration = "6h"
  max_request_size = ${2 ** 40}
  ${ceremoniesByListener ? 'disable_unauthed_generate_root_endpoints = false' : ''}
}
${settings}
`;
}
