import { EngineError, EngineUnreachable } from '../../engine/index.js';
import type { CataloguePlugin, PluginList } from '../../schema/index.js';
import type { ClusterAccess } from '../access.js';
import { NAMESPACE_LOCKED, readNamespaces } from '../namespaces.js';
import type { NodeObservation } from '../observe/nodes.js';
import { leaderOf, type Observation } from '../observe/observe.js';
import { type Mounts, unserved } from './plugins-in-use.js';

/** A machine under load may fail to answer once. An engine that never starts is left to the gates, which say why. */
const MOST_TRIES = 2;

/** How often a join is put off because the leader does not list its mounts. */
const MOST_DELAYS = 20;

/** Checks, once per image, whether engines that are about to join have the plugins that the cluster's mounts use. */
export class PluginCheck {
  readonly #missing = new Map<string, readonly string[]>();
  readonly #failures = new Map<string, number>();
  /** Why the latest check is incomplete. */
  #unanswered: unknown;
  #delays = 0;

  constructor(
    private readonly access: Pick<ClusterAccess, 'platform' | 'logins'>,
    /** The external plugins in the image of the wanted machines. @default none */
    private readonly external: readonly CataloguePlugin[] | null = null,
  ) {}

  /** Plugins in use that a new image lacks, as `name (path)`. Unanswered questions are asked again. */
  async missing(observation: Observation, wanted: readonly string[]): Promise<readonly string[]> {
    this.#unanswered = undefined;
    const { observed, nodes } = observation;
    const servers = observed.cluster?.membership?.servers.map(({ id }) => id) ?? [];
    const leader = leaderOf(observation);
    if (servers.length === 0 || leader === undefined) return [];
    const present = new Set(nodes.filter(({ machine }) => servers.includes(machine.id)).map(imageOf));
    const joining = nodes.filter(
      (node) => wanted.includes(node.machine.id) && node.status !== null && !present.has(imageOf(node)),
    );
    const images = [...new Set(joining.map(imageOf))];
    const found = await Promise.all(
      images.map((image) => {
        const nodesOfIt = joining.filter((node) => imageOf(node) === image);
        return this.#of(image, nodesOfIt, leader);
      }),
    );
    return [...new Set(found.flat())];
  }

  /**
   * Whether a join has to wait, because the latest check is incomplete. Once a node is a member, its image is not checked.
   *
   * @throws the failure of the check if it persists
   */
  delaysJoin(): boolean {
    if (this.#unanswered === undefined) return false;
    this.#delays += 1;
    if (this.#delays > MOST_DELAYS) throw this.#unanswered;
    return true;
  }

  /** One node answers for all nodes of its image; after a failure another one is asked. */
  async #of(image: string, nodes: readonly NodeObservation[], leader: NodeObservation): Promise<readonly string[]> {
    const known = this.#missing.get(image);
    if (known !== undefined) return known;
    const failures = this.#failures.get(image) ?? 0;
    const node = nodes[failures % nodes.length];
    if (node === undefined || failures >= MOST_TRIES) return [];
    const mounts = await this.#mounts(leader);
    if (mounts === null) return [];
    const plugins = await this.#plugins(node.machine.id);
    if (plugins === null) {
      this.#failures.set(image, failures + 1);
      return [];
    }
    const missing = (['secret', 'auth'] as const).flatMap((type) =>
      unserved(type, mounts[type], plugins, this.external ?? []),
    );
    this.#missing.set(image, missing);
    return missing;
  }

  async #plugins(node: string): Promise<PluginList | null> {
    const agent = await this.access.platform.agent(node);
    return await agent.plugins().catch((error: unknown) => this.#failed(error));
  }

  #failed(error: unknown): null {
    this.#unanswered = error;
    return null;
  }

  /** Null while the leader does not answer. Empty if the operator may not read the mounts, as after the restore of an old snapshot. */
  async #mounts({
    machine,
    status,
  }: NodeObservation): Promise<{ readonly secret: Mounts; readonly auth: Mounts } | null> {
    const { logins } = this.access;
    try {
      const active = await logins.as('operator', machine.address);
      const [secret, auth] = await Promise.all([active.mounts.list(), active.auth.list()]);
      const namespaces = status?.engine?.release?.name === 'openbao' ? await readNamespaces(active) : [];
      for (const { path } of namespaces.filter(({ sealed }) => sealed !== true)) {
        const inside = (await logins.as('configure', machine.address)).inNamespace(path);
        const below = (mounts: Mounts) =>
          Object.fromEntries(Object.entries(mounts).map(([at, one]) => [path + at, one]));
        Object.assign(secret, below(await inside.mounts.list().catch(unlessClosed)));
        Object.assign(auth, below(await inside.auth.list().catch(unlessClosed)));
      }
      return { secret, auth };
    } catch (error) {
      if (error instanceof EngineError && error.status === 403) return { secret: {}, auth: {} };
      if (error instanceof EngineError || error instanceof EngineUnreachable) return this.#failed(error);
      throw error;
    }
  }
}

/** One namespace that cannot be entered must not hide the mounts of the others. */
function unlessClosed(error: unknown): Mounts {
  if (error instanceof EngineError && (error.status === 403 || error.says(NAMESPACE_LOCKED))) return {};
  throw error;
}

function imageOf({ machine }: NodeObservation): string {
  return machine.image;
}
