import { listenerOf, type PathName, type Peer, type ProbedPath, SERVING_CODES } from '../../protocol/index.js';
import { mayRun, type Node, slownessAt } from '../node.js';
import { type ProbeResult, type ProbeTarget, probePort } from './probe-port.js';

/** Milliseconds between two probes of a port that works. One that fails is tried again at the next poll. */
const PROBE_MS = 10_000;
/** After a longer pause, for example of the whole machine, nobody knows what happened in between. */
const GAP_MS = 20_000;

interface Route extends ProbeTarget {
  readonly to: string;
  readonly path: PathName;
}

/** Times are by `performance.now()`. */
interface Probed extends ProbeResult {
  readonly route: Route;
  readonly began: number;
  readonly ended: number;
  readonly since: number;
}

const keyOf = ({ to, path }: Pick<Route, 'to' | 'path'>) => `${to} ${path}`;

/**
 * Probes the ports of all members on new connections. Those that are open outlive a change of a firewall, so a cluster
 * can work until its next election while nobody can connect to it.
 */
export class PathWatch {
  readonly #probed = new Map<string, Probed>();
  readonly #running = new Set<string>();
  readonly #worked = new Set<string>();
  #servingSince: number | null = null;

  constructor(
    private readonly node: Node,
    private readonly probe = probePort,
    private readonly clock = () => performance.now(),
  ) {}

  get paths(): ProbedPath[] {
    const now = this.clock();
    return [...this.#probed].map(([key, { route, failure, began, since }]) => ({
      to: route.to,
      path: route.path,
      port: route.port,
      failure,
      age_ms: Math.round(now - began),
      for_ms: Math.round(now - since),
      worked: this.#worked.has(key),
    }));
  }

  /** For how many milliseconds this node has been admitted, and its engine has served. */
  get servingMs(): number {
    return this.#servingSince === null ? 0 : this.clock() - this.#servingSince;
  }

  /** Starts the probes that are due. The next poll need not wait for them. */
  async poll(): Promise<void> {
    const routes = this.#routes();
    if (routes.length === 0) this.#servingSince = null;
    for (const key of this.#probed.keys()) if (!routes.some((route) => keyOf(route) === key)) this.#probed.delete(key);
    await Promise.all(routes.filter((route) => this.#isDue(keyOf(route))).map((route) => this.#run(route)));
  }

  #isDue(key: string): boolean {
    if (this.#running.has(key)) return false;
    const last = this.#probed.get(key);
    return last === undefined || last.failure !== null || this.clock() - last.began >= PROBE_MS;
  }

  async #run(route: Route): Promise<void> {
    const [key, began] = [keyOf(route), this.clock()];
    this.#running.add(key);
    const result = await this.probe(route, 3_000 + 2_000 * slownessAt(this.node));
    this.#running.delete(key);
    const failure = result.failure ?? (this.#isOtherCluster(route, result) ? 'foreign' : null);
    const previous = this.#probed.get(key);
    const last = previous && began - previous.ended < GAP_MS ? previous : undefined;
    const since = last && (last.failure === null) === (failure === null) ? last.since : began;
    this.#probed.set(key, { ...result, failure, route, began, ended: this.clock(), since });
    if (failure === null) this.#worked.add(key);
    if (route.path === 'api' && route.to === this.node.identity.machine_id)
      this.#servingSince = SERVING_CODES.has(result.code ?? 0) ? ((last && this.#servingSince) ?? began) : null;
  }

  #isOtherCluster({ to, path }: Route, { clusterId }: ProbeResult): boolean {
    return path === 'clients' && clusterId !== this.#clusterOf(to);
  }

  #clusterOf(to: string): string | undefined {
    return this.#probed.get(keyOf({ to, path: 'api' }))?.clusterId;
  }

  #routes(): Route[] {
    const { identity, memory } = this.node;
    const { admitted, recovery, configuration } = memory.get();
    if (!admitted || recovery !== 'off' || !mayRun(this.node)) return [];
    const others = configuration?.peers.filter(({ id }) => id !== identity.machine_id) ?? [];
    return [{ id: identity.machine_id, address: identity.address }, ...others].flatMap((peer): Route[] => [
      { to: peer.id, path: 'api', ...listenerOf(peer.address, 'api'), protocol: 'https' },
      { to: peer.id, path: 'cluster', ...listenerOf(peer.address, 'cluster'), protocol: 'tcp' },
      { to: peer.id, path: 'peers', ...listenerOf(peer.address, 'peers'), protocol: 'tcp' },
      ...this.#clientRoute(peer),
    ]);
  }

  /** The clients' port is tried only while the node behind it answers, so that a failure is one of that port. */
  #clientRoute({ id, address }: Peer): Route[] {
    const { services, machine_id } = this.node.identity;
    if (services === undefined || this.#clusterOf(id) === undefined) return [];
    const { port, listener } = services;
    if (listener?.loopback && id !== machine_id) return [];
    const host = listener?.loopback ? '127.0.0.1' : listenerOf(address, 'api').host;
    return [{ to: id, path: 'clients', host, port, protocol: listener?.tls_cert_file === null ? 'http' : 'https' }];
  }
}
