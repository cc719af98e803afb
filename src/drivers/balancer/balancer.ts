import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { type BalancerOptions, type BalancerRules, targetPort } from './options.js';
import type { BalancerStatus, TargetList, TargetStatus } from './status.js';
import { Target } from './target.js';

/** Whether there are targets but none is healthy: then all that are not draining share the traffic. */
function isFailingOpen(targets: readonly Target[]): boolean {
  return targets.some(({ state }) => state !== 'draining') && !targets.some(({ state }) => state === 'healthy');
}

/** Gives each new connection the targets to try, in turn. */
class RoundRobin {
  #turn = 0;

  /**
   * The healthy targets, starting with the next one in turn; if none is healthy, all except the draining ones. A preferred
   * target comes first.
   */
  next(targets: readonly Target[]): Target[] {
    const wanted = isFailingOpen(targets)
      ? targets.filter(({ state }) => state !== 'draining')
      : targets.filter(({ state }) => state === 'healthy');
    const first = wanted.length === 0 ? 0 : this.#turn++ % wanted.length;
    const rotated = [...wanted.slice(first), ...wanted.slice(0, first)];
    return rotated.toSorted((a, b) => Number(b.isPreferred) - Number(a.isPreferred));
  }
}

/** Interval at which the connections of leaving targets are checked, in milliseconds. */
const LEAVE_INTERVAL_MS = 25;
const BACKLOG = 4_096;

/**
 * Passes TCP connections through to healthy targets, as a cloud's network load balancer does: it never looks inside,
 * fails open when no target is healthy, and lets a detached target finish what it is doing.
 *
 * The target is connected before the first byte of the client is read, so a target that does not accept costs the
 * client nothing but the time to try the next one.
 */
export class Balancer {
  readonly #server: Server;
  readonly #targets = new Map<string, Target>();
  readonly #turns = new RoundRobin();
  #leaving: NodeJS.Timeout | undefined;

  /** @param onChange called for every target whose state has changed, for a log. */
  constructor(
    readonly address: string,
    private readonly options: BalancerOptions & BalancerRules,
    private readonly onChange: (target: TargetStatus) => void = () => {},
  ) {
    this.#server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => void this.#serve(client));
  }

  /** Starts to listen; rejects with the system's error when the address is in use. */
  async listen(): Promise<void> {
    this.#server.listen({ host: this.address, port: this.options.port, backlog: BACKLOG });
    await once(this.#server, 'listening');
  }

  status(): BalancerStatus {
    const targets = [...this.#targets.values()];
    return {
      pid: process.pid,
      address: this.address,
      port: this.options.port,
      targets: targets.map((target) => target.status()),
      failing_open: isFailingOpen(targets),
    };
  }

  /** Adds a target, or takes a draining one back. Nothing changes if it is attached with this address. */
  attach(id: string, address: string): void {
    const known = this.#targets.get(id);
    if (known?.address === address) {
      known.resume();
      return;
    }
    known?.close();
    this.#targets.set(id, new Target(id, address, this.options, (target) => this.#changed(target)));
  }

  /** Gives a target no new connections, and forgets it once its last connection has ended. */
  detach(id: string): void {
    const target = this.#targets.get(id);
    if (target === undefined) return;
    target.drain();
    this.#changed(target);
  }

  /** The targets to attach again after a restart. */
  kept(): TargetList {
    return [...this.#targets.values()]
      .filter(({ state }) => state !== 'draining')
      .map(({ id, address }) => ({ id, address }));
  }

  /** Stops listening and cuts every connection. */
  async close(): Promise<void> {
    clearTimeout(this.#leaving);
    const closed = once(this.#server, 'close');
    this.#server.close();
    for (const target of this.#targets.values()) target.close();
    await closed;
  }

  async #serve(client: Socket): Promise<void> {
    const broken = (): void => void client.destroy();
    client.on('error', broken);
    for (const target of this.#turns.next([...this.#targets.values()])) {
      const upstream = await this.#connect(target.address, client.remoteAddress);
      if (client.destroyed) return void upstream?.destroy();
      if (upstream === null) target.refused++;
      else if (target.state === 'draining') upstream.destroy();
      else {
        client.off('error', broken);
        return target.relay(client, upstream);
      }
    }
    client.resetAndDestroy();
  }

  async #connect(address: string, client = ''): Promise<Socket | null> {
    const { port, target_ports = [port], connect_timeout_ms } = this.options;
    // A target on loopback sees the client's own address, as it does without the balancer. 127.0.0.1 is the default.
    const from = [client, address].every((one) => one.startsWith('127.')) && client !== '127.0.0.1' ? client : '';
    for (const each of target_ports) {
      const upstream = await tryConnect(targetPort(address, each), connect_timeout_ms, from);
      if (upstream) return upstream;
    }
    return null;
  }

  #changed(target: Target): void {
    this.onChange(target.status());
    this.#review();
  }

  /** Decides which connections have to end: to draining targets and, while others can take over, to unhealthy ones. */
  #review(): void {
    const targets = [...this.#targets.values()];
    const unhealthyLeave = this.options.reset_on_unhealthy && targets.some(({ state }) => state === 'healthy');
    let busy = false;
    for (const target of targets) {
      const leaving = target.state === 'draining' || (unhealthyLeave && target.state === 'unhealthy');
      target.leave(leaving);
      if (target.state === 'draining' && target.connections === 0) this.#targets.delete(target.id);
      busy ||= leaving && target.connections > 0;
    }
    clearTimeout(this.#leaving);
    // `setImmediate` runs after the sockets were read: a request that has already arrived is noticed before its
    // connection is considered idle.
    if (busy) this.#leaving = setTimeout(() => setImmediate(() => this.#endConnections()), LEAVE_INTERVAL_MS);
  }

  #endConnections(): void {
    for (const target of this.#targets.values()) target.endConnections();
    this.#review();
  }
}

/** Connects, or returns null when the address refuses or does not accept in time. */
function tryConnect(at: { host: string; port: number }, timeoutMs: number, from: string): Promise<Socket | null> {
  return new Promise((resolve) => {
    const socket = connect({ ...at, ...(from && { localAddress: from }), allowHalfOpen: true, noDelay: true });
    const failed = (): void => {
      socket.destroy();
      resolve(null);
    };
    const timer = setTimeout(failed, timeoutMs);
    socket.once('error', failed);
    socket.once('close', () => clearTimeout(timer));
    socket.once('connect', () => {
      clearTimeout(timer);
      socket.off('error', failed);
      resolve(socket);
    });
  });
}
