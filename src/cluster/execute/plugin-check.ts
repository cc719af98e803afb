import { EngineError, EngineUnreachable } from '../../engine/index.js';
import type { CataloguePlugin, PluginList } from '../../schema/index.js';
import type { ClusterAccess } from '../access.js';
import { readNamespaces } from '../namespaces.js';
import type { NodeObservation } from '../observe/nodes.js';
import { leaderOf, type Observation } from '../observe/observe.js';
import { type Mounts, unserved } from './plugins-in-use.js';

/** A machine under load may fail to answer once. An engine that never starts is left to the gates, which say why. */
const MOST_TRIES = 2;

/** Checks, once per image, whether engines that are about to join have the plugins that the cluster's mounts use. */
export class PluginCheck {
  readonly #missing = new Map<string, readonly string[]>();
  readonly #failures = new Map<string, number>();

  constructor(
    private readonly access: Pick<ClusterAccess, 'platform' | 'logins'>,
    /** The external plugins in the image of the wanted machines. @default none */
    private readonly external: readonly CataloguePlugin[] | null = null,
  ) {}

  /** Plugins in use that a new image lacks, as `name (path)`. Unanswered questions are asked again. */
  async missing(observation: Observation, wanted: readonly string[]): Promise<readonly string[]> {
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
    return await agent.plugins().catch(() => null);
  }

  /** Null while the leader does not answer. Empty for older clusters, whose operators may not read the mounts. */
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
        Object.assign(secret, below(await inside.mounts.list()));
        Object.assign(auth, below(await inside.auth.list()));
      }
      return { secret, auth };
    } catch (error) {
      if (error instanceof EngineError) return error.status === 403 ? { secret: {}, auth: {} } : null;
      if (error instanceof EngineUnreachable) return null;
      throw error;
    }
  }
}

function imageOf({ machine }: NodeObservation): string {
  return machine.image;
}
