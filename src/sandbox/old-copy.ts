import { mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { ClusterSpec } from '../cluster/index.js';
import { decryptMessage, generateKeyPair, operatorIdentityFor } from '../custody/index.js';
import { EngineClient, EngineError, EngineUnreachable } from '../engine/index.js';
import type { Environment } from '../environment/index.js';
import { assetsFolder } from '../image/index.js';
import { runtimeDirectory, waitUntil } from '../lib/index.js';
import type { SnapshotManifest } from '../schema/index.js';
import { CERTIFICATE_MOUNT, digestOf, PORTS, QuorateError, SHARED_MEMORY } from '../schema/index.js';
import { COPY_ADDRESS, type CopySeal } from './cluster-seal.js';
import { endLeftFence, type Fence, openFence } from './network/network.js';
import type { FenceProof } from './network/protocol.js';
import { type CopyKeys, keysForCopy } from './peer-keys.js';
import { prepare } from './prepare.js';

const ACTIVE_MS = 60_000;
/** Role and policy that exist only in copies. */
const READER = 'quorate-reader';

/** A single engine behind a fence, initialized with keys that only this process has. */
export class FencedCopy {
  private constructor(
    private readonly environment: Environment,
    private readonly fence: Fence,
    private readonly leftovers: readonly string[],
    private readonly ca: string,
    private readonly configure: (seal: CopySeal) => Promise<void>,
    private readonly peers: CopyKeys | undefined,
  ) {}

  /** Starts an empty engine behind a fence, which can open this snapshot. @throws QuorateError `QRT-FENCE` */
  static async open(environment: Environment, spec: ClusterSpec, manifest: SnapshotManifest): Promise<FencedCopy> {
    const home = join(environment.paths.home, 'drill');
    const sockets = await drillSockets(environment);
    const keys = join(SHARED_MEMORY, `quorate-${basename(sockets)}`);
    const leftovers = [home, environment.snapshots.escrowDraft, sockets, keys];
    // The fence of a run that was killed deletes these. After a loss of power they are still there.
    await endLeftFence(sockets);
    await removeAll(leftovers);
    let peers: CopyKeys | undefined;
    try {
      await mkdir(sockets, { mode: 0o700 });
      if (spec.seal.type === 'peers') peers = await keysForCopy(environment, manifest, keys);
      const { certificate, configure, order } = await prepare(environment, spec, home, peers);
      const fence = await openFence({ ...order, program: join(assetsFolder(), 'fence.mjs'), sockets, leftovers });
      return new FencedCopy(environment, fence, leftovers, certificate, configure, peers);
    } catch (error) {
      peers?.close();
      await removeAll(leftovers);
      throw error;
    }
  }

  get proof(): FenceProof {
    return this.fence.proof;
  }

  /** A client that presents an operator's certificate, and has no token. */
  async client(role: 'operator' | 'configure'): Promise<EngineClient> {
    const { certificate: cert, key } = await operatorIdentityFor(
      role,
      this.environment.working,
      this.environment.signer,
    );
    const address = `https://${COPY_ADDRESS}:${PORTS.api}`;
    return new EngineClient({ address, tls: { ca: this.ca, cert, key }, dial: this.fence.dial });
  }

  /** Initializes the copy and returns a client with its root token, which is valid until a snapshot is restored. */
  async initialize(seal: ClusterSpec['seal']['type'], signal: AbortSignal): Promise<EngineClient> {
    const engine = await this.client('operator');
    await answering(engine, signal);
    const pair = await generateKeyPair('Quorate drill');
    const { shares, rootToken } = await engine.init({
      kind: seal === 'shamir' ? 'unseal' : 'recovery',
      shares: 1,
      threshold: 1,
      protection: { shareKeys: [pair.public], rootTokenKey: pair.public },
    });
    const [share] = shares;
    if (seal === 'shamir' && share !== undefined) {
      await engine.unseal({ key: await decryptMessage(Buffer.from(share, 'hex').toString('base64'), pair) });
    }
    await awaitActive(engine, signal);
    return engine.withToken(await decryptMessage(rootToken, pair));
  }

  /**
   * Waits until the copy serves the restored data. If it needs shares, it is restarted first: before that, it expects
   * the shares that it was initialized with.
   */
  async awaitRestored(shares: readonly string[], signal: AbortSignal): Promise<void> {
    if (shares.length > 0) return await this.#openAgain(shares, { migrate: false }, signal);
    const engine = await this.client('operator');
    try {
      await awaitActive(engine, signal);
    } finally {
      await engine.close();
    }
  }

  /**
   * Moves the copy from its auto-seal to Shamir. The recovery shares are its unseal shares from then on, which is proven:
   * they open it once more, when it does not know of the former seal any longer.
   *
   * @param shares as many of the recovery shares as are needed
   * @throws QuorateError `QRT-WRONG-SHARE`
   */
  async moveToShamir(shares: readonly string[], signal: AbortSignal): Promise<void> {
    await this.configure('leaving');
    await this.#openAgain(shares, { migrate: true }, signal);
    await this.configure('left');
    await this.#openAgain(shares, { migrate: false }, signal);
  }

  async #openAgain(shares: readonly string[], how: { migrate: boolean }, signal: AbortSignal): Promise<void> {
    const engine = await this.client('operator');
    try {
      await this.fence.restart();
      await awaitCode(engine, 503, 'answer, sealed', signal);
      let isSealed = true;
      for (const key of shares) isSealed = (await engine.unseal({ key, ...how }).catch(refused)).sealed;
      if (isSealed) throw wrongShares();
      await awaitActive(engine, signal);
    } finally {
      await engine.close();
    }
  }

  /** Runs `use` with a client that is logged in with this role of the restored data. */
  async as<T>(
    role: 'operator' | 'configure',
    use: (engine: EngineClient) => Promise<T>,
    login: string = role,
  ): Promise<T> {
    const plain = await this.client(role);
    try {
      const { client_token } = await plain.cert(CERTIFICATE_MOUNT).login(login);
      return await use(plain.withToken(client_token));
    } finally {
      await plain.close();
    }
  }

  /** Runs `use` with a client that may read everything in the copy. In the cluster nobody may, by default. */
  asReader<T>(use: (engine: EngineClient) => Promise<T>): Promise<T> {
    return this.#allowed(['read', 'list'], use);
  }

  /** The same with a client that may also change everything in the copy. */
  asAdmin<T>(use: (engine: EngineClient) => Promise<T>): Promise<T> {
    return this.#allowed(['create', 'read', 'update', 'list', 'sudo'], use);
  }

  async #allowed<T>(capabilities: readonly string[], use: (engine: EngineClient) => Promise<T>): Promise<T> {
    const roles = `auth/${CERTIFICATE_MOUNT}/certs`;
    await this.as('configure', async (engine) => {
      await engine.policies.put(READER, `path "*" { capabilities = ${JSON.stringify(capabilities)} }`);
      const { certificate, allowed_common_names } = (await engine.read(`${roles}/configure`)) ?? {};
      const body = {
        certificate,
        allowed_common_names,
        token_policies: [READER],
        token_type: 'batch',
        token_ttl: '1h',
      };
      await engine.write(`${roles}/${READER}`, body);
    });
    return await this.as('configure', use, READER);
  }

  /** Stops the engine and deletes all its files. */
  async close(): Promise<void> {
    await this.fence.close();
    this.peers?.close();
    await removeAll(this.leftovers);
  }
}

/** Turns the engine's refusal of a share into an error that does not repeat it. */
function refused(error: unknown): never {
  throw error instanceof EngineError && error.status === 400 ? wrongShares(error) : error;
}

function wrongShares(cause?: Error): QuorateError {
  return new QuorateError(
    'QRT-WRONG-SHARE',
    'the copy stayed sealed: at least one share is wrong, belongs to another cluster, is out of date, or was given twice',
    'Nothing was kept, and the cluster was not touched. `quorate keys status` says who holds the present shares: have them give theirs again.',
    { cause },
  );
}

async function answering(engine: EngineClient, signal: AbortSignal): Promise<void> {
  await awaitCode(engine, 501, 'answer', signal);
}

async function awaitActive(engine: EngineClient, signal: AbortSignal): Promise<void> {
  await awaitCode(engine, 200, 'be active', signal);
}

async function awaitCode(engine: EngineClient, wanted: number, what: string, signal: AbortSignal): Promise<void> {
  let last = 'no answer';
  const reached = async () => {
    try {
      const { code } = await engine.health({ deadlineMs: 1_000, signal });
      last = `health ${code}`;
      return code === wanted ? true : undefined;
    } catch (error) {
      if (error instanceof EngineUnreachable || error instanceof EngineError) return undefined;
      throw error;
    }
  };
  if (await waitUntil(reached, { deadlineMs: ACTIVE_MS, intervalMs: 100, signal })) return;
  throw new QuorateError(
    'QRT-DRILL',
    `the copy was expected to ${what} within ${ACTIVE_MS / 1000} s; last seen: ${last}`,
    'Nothing of the cluster was touched. See whether its seal can be reached, then run the command again.',
  );
}

async function removeAll(paths: readonly string[]): Promise<void> {
  for (const path of paths) await rm(path, { recursive: true, force: true });
}

/** Folder for the sockets of this environment's drill. With a hash: two checkouts may use the same environment name. */
export async function drillSockets({ paths }: Pick<Environment, 'paths'>): Promise<string> {
  const [, hash = ''] = digestOf(paths.home).split(':');
  return join(await runtimeDirectory(), `drill-${hash.slice(0, 12)}`);
}
