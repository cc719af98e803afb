import { mkdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  availableShares,
  type ClusterAccess,
  type ClusterSpec,
  confirmedKeys,
  ensureLocal,
  generationOf,
  runtimeConfigurationOf,
  type StepContext,
  upload,
} from '../cluster/index.js';
import { operatorIdentityFor } from '../custody/index.js';
import { additionsOf, type EngineClient } from '../engine/index.js';
import type { EngineBinary, Environment } from '../environment/index.js';
import { runtimeDirectory } from '../lib/index.js';
import type { IsolationReport } from '../protocol/sandbox/network.js';
import {
  CERTIFICATE_MOUNT,
  digestOf,
  hasCode,
  listenerOf,
  QuorateError,
  type SealConfiguration,
  SHARED_MEMORY,
  type SnapshotManifest,
} from '../schema/index.js';
import { deniedToOperator, sealAccess, sealEndpoints, settingsOf } from './cluster-seal.js';
import { type Enclosure, SPACE_FACTOR } from './enclosure.js';
import { assertFreeIn, Isolation, removeAll, type SandboxPaths } from './isolation.js';
import { stopLeftoverNetwork } from './network/network.js';
import { NotServing, Sandbox, type SandboxSettings } from './sandbox.js';

/** Role and policy that exist only in copies. */
const READER = 'quorate-reader';

/** What a copy of a snapshot needs. */
export interface CopyRequest {
  readonly manifest: SnapshotManifest;
  /** For a Shamir seal: the shares that were valid when the snapshot was taken. */
  readonly shares: readonly string[];
  readonly engine: EngineBinary;
  /** Where it runs; the copy closes its enclosure. @default on the local host */
  readonly host?: CopyHost;
}

/** An open enclosure, and how an engine in it uses the cluster's seal. */
export interface CopyHost {
  readonly enclosure: Enclosure;
  readonly settings: (engine: EngineBinary) => SandboxSettings;
  /** The error for an empty engine that does not serve, if its access to the seal key is the likely cause. */
  readonly denied: (cause: NotServing) => QuorateError | null;
}

/** A snapshot of an environment's cluster, restored in the sandbox. Operators log in to it as they do to the cluster. */
export class ClusterCopy {
  private constructor(
    private readonly environment: Environment,
    private readonly sandbox: Sandbox<Enclosure>,
    private readonly settings: CopyHost['settings'],
  ) {}

  /**
   * The caller has to close the copy.
   *
   * @param onInitialized called before the snapshot is restored
   * @throws QuorateError `QRT-FENCE`, `QRT-DRILL`, or `QRT-SNAPSHOT-BROKEN` for a damaged archive
   */
  static async restore(
    ctx: StepContext,
    environment: Environment,
    { manifest, shares, engine, host }: CopyRequest,
    onInitialized: () => void = () => undefined,
  ): Promise<ClusterCopy> {
    const { access, spec, signal, progress } = ctx;
    const { seal } = runtimeConfigurationOf(spec);
    await ensureLocal(access, manifest);
    // The archive is verified while the engine starts, which is mostly waiting.
    const verified = environment.snapshots.verify(manifest);
    verified.catch(() => undefined);
    const members = (await (await environment.platformClient()).machines()).filter(({ role }) => role === 'member');
    const {
      enclosure: isolation,
      settings: sealSettings,
      denied,
    } = host ?? (await openLocally(environment, seal, manifest, engine));
    const settings: CopyHost['settings'] = (binary) => ({
      ...sealSettings(binary),
      listener: listenerLimits(spec),
    });
    try {
      await isolation.forbid(
        members
          .flatMap(({ address }) => [listenerOf(address, 'cluster'), listenerOf(address, 'api')])
          .map(({ host, port }) => ({ address: host, port })),
      );
      const { interfaces, refused } = isolation.proof;
      progress(`isolated: only ${interfaces.join(', ')}, ${refused} addresses of the cluster unreachable`);
      const sandbox = await Sandbox.in(isolation, signal);
      const root = await sandbox.initialize(engine, settings(engine)).catch((error: unknown) => {
        throw (error instanceof NotServing && denied(error)) || error;
      });
      await verified;
      onInitialized();
      const force = manifest.seal.type === 'shamir';
      await sandbox.restore(() => upload(ctx, manifest, { engine: root, agent: null, force }));
      const copy = new ClusterCopy(environment, sandbox, settings);
      // Until it restarts, the engine expects the shares that it was initialized with.
      if (force || !(await sandbox.serves())) await copy.restartWith(engine, shares);
      return copy;
    } catch (error) {
      await isolation.close();
      throw error;
    }
  }

  get proof(): IsolationReport {
    return this.sandbox.isolation.proof;
  }

  /** Continues with another binary on the same data. */
  async restartWith(engine: EngineBinary, shares: readonly string[]): Promise<void> {
    await this.sandbox.restart(engine, this.settings(engine), shares);
  }

  /** Runs `use` with a client that is logged in with this role of the restored data. */
  async as<T>(role: 'operator' | 'configure', use: (engine: EngineClient) => Promise<T>, login: string = role) {
    const { certificate: cert, key } = await operatorIdentityFor(
      role,
      this.environment.working,
      this.environment.signer,
    );
    const plain = this.sandbox.client({ cert, key });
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
    return this.#allowed(['create', 'read', 'update', 'delete', 'list', 'sudo'], use);
  }

  async #allowed<T>(capabilities: readonly string[], use: (engine: EngineClient) => Promise<T>): Promise<T> {
    const roles = `auth/${CERTIFICATE_MOUNT}/certs`;
    await this.as('configure', async (engine) => {
      await engine.policies.put(READER, `path "*" { capabilities = ${JSON.stringify(capabilities)} }`);
      const { certificate, allowed_common_names } = (await engine.read(`${roles}/configure`)) ?? {};
      const token = { token_policies: [READER], token_type: 'batch', token_ttl: '1h' };
      await engine.write(`${roles}/${READER}`, { certificate, allowed_common_names, ...token });
    });
    return await this.as('configure', use, READER);
  }

  /** Stops the engine and deletes all its files. */
  async close(): Promise<void> {
    await this.sandbox.engine.close();
    await this.sandbox.isolation.close();
  }
}

/** The lines of the nodes' listener that limit the JSON and the token of requests. */
function listenerLimits({ engine, engine_options, max_entry_size }: ClusterSpec): string {
  const lines = (engine_options && additionsOf(engine_options, engine)?.listener?.split('\n')) ?? [];
  const limits = lines.filter((line) => /^\s*max_((request_)?json_|token_header_size)/.test(line));
  return [...limits, ...(max_entry_size ? [`max_json_string_value_length = ${max_entry_size}`] : [])].join('\n');
}

async function openLocally(
  environment: Environment,
  seal: SealConfiguration,
  manifest: SnapshotManifest,
  engine: EngineBinary,
): Promise<CopyHost> {
  const paths = await emptyPaths(environment);
  try {
    const given = await sealAccess(environment, seal, manifest, paths.keys);
    const settings: CopyHost['settings'] = ({ plugins }) => settingsOf(seal, given, plugins);
    for (const path of [paths.dir, paths.sockets]) await mkdir(path, { recursive: true, mode: 0o700 });
    await assertFreeIn(paths.dir, SPACE_FACTOR * manifest.size, 'Free that much disk space, and try again.');
    const enclosure = await Isolation.open(paths, [...sealEndpoints(seal), ...(given.servers ?? [])], settings(engine));
    return { enclosure, settings, denied: (cause) => deniedToOperator(seal, cause) };
  } catch (error) {
    await removeAll(paths.leftovers);
    throw error;
  }
}

/** The directories of an environment's sandbox, cleared of what a killed run or a power loss has left. */
async function emptyPaths(environment: Environment): Promise<SandboxPaths & { readonly keys: string }> {
  const [dir, sockets] = [join(environment.paths.home, 'drill'), await drillSockets(environment)];
  const keys = join(SHARED_MEMORY, `quorate-${basename(sockets)}`);
  const leftovers = [dir, sockets, keys];
  await stopLeftoverNetwork(sockets);
  await removeAll(leftovers);
  return { dir, sockets, keys, leftovers };
}

/** Directory for the sockets of an environment's sandbox. With a hash: two projects may use the same name. */
export async function drillSockets({ paths }: Pick<Environment, 'paths'>): Promise<string> {
  const [, hash = ''] = digestOf(paths.home).split(':');
  return join(await runtimeDirectory(), `drill-${hash.slice(0, 12)}`);
}

/**
 * The shares that unseal a copy of this snapshot; none with an auto-seal.
 *
 * @param manifest undefined for a snapshot that is about to be taken
 * @throws QuorateError `QRT-SHARE-NEEDED` if people hold them
 */
export async function sharesForCopy(
  { access, spec }: { readonly access: ClusterAccess; readonly spec: ClusterSpec },
  manifest: SnapshotManifest | undefined,
): Promise<readonly string[]> {
  if (spec.seal.type !== 'shamir') return [];
  const entry = await confirmedKeys(access, spec);
  try {
    return await availableShares(access, null, {
      generation: (manifest && generationOf(entry, manifest)) ?? entry.generation,
    });
  } catch (cause) {
    if (!hasCode(cause, 'QRT-SHARE-NEEDED')) throw cause;
    throw new QuorateError(
      'QRT-SHARE-NEEDED',
      'people hold the shares of this cluster, and the copy in the sandbox runs too briefly for them to unseal it',
      "A drill needs an auto-seal, or a lab's own key. `quorate snapshot verify ENV` checks the integrity of every snapshot.",
      { cause },
    );
  }
}
