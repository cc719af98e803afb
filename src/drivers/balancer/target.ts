import type { ClientRequest } from 'node:http';
import { Agent } from 'node:https';
import type { Socket } from 'node:net';
import { httpText } from '../../lib/index.js';
import { PREFERRED_HEADER, reasonOf } from '../../schema/index.js';
import { type BalancerRules, targetPort } from './options.js';
import { Relay } from './relay.js';
import type { TargetState, TargetStatus } from './status.js';

/** A target's health, and the number of checks in a row that contradict it. */
export interface Health {
  readonly state: Exclude<TargetState, 'draining'>;
  readonly against: number;
}

export const INITIAL_HEALTH: Health = { state: 'initial', against: 0 };

/** The health after one more check. A new target is healthy after its first success, as with a cloud's balancer. */
export function nextHealth(
  { state, against }: Health,
  passed: boolean,
  thresholds: Pick<BalancerRules, 'healthy_threshold' | 'unhealthy_threshold'>,
): Health {
  if (state === 'unhealthy') {
    if (!passed) return { state, against: 0 };
    return against + 1 >= thresholds.healthy_threshold
      ? { state: 'healthy', against: 0 }
      : { state, against: against + 1 };
  }
  if (passed) return { state: 'healthy', against: 0 };
  return against + 1 >= thresholds.unhealthy_threshold
    ? { state: 'unhealthy', against: 0 }
    : { state, against: against + 1 };
}

/** The pieces of one answer follow each other within this time, in milliseconds. */
const BETWEEN_MS = 25;

/** One machine behind the balancer: its health, its connections, and how they end when it leaves. */
export class Target {
  refused = 0;
  #health: Health = INITIAL_HEALTH;
  #draining = false;
  #since = new Date();
  #reason: string | null = null;
  #leavingSince: number | null = null;
  #timer: NodeJS.Timeout | undefined;
  #watch = new AbortController();
  readonly #relays = new Set<Relay>();
  readonly #check: HealthCheck;

  constructor(
    readonly id: string,
    readonly address: string,
    private readonly options: BalancerRules,
    /** Called when its state or its connections have changed in a way that may matter to others. */
    private readonly onChange: (target: Target) => void,
  ) {
    this.#check = new HealthCheck(address, options);
    this.#startWatching();
  }

  get state(): TargetState {
    return this.#draining ? 'draining' : this.#health.state;
  }

  /** Whether its last health check passed and asked for the clients. */
  get isPreferred(): boolean {
    return this.options.prefer_active && this.#reason === null && this.#check.isPreferred;
  }

  get connections(): number {
    return this.#relays.size;
  }

  status(): TargetStatus {
    const { id, address, state, connections, refused } = this;
    return { id, address, state, since: this.#since.toISOString(), reason: this.#reason, connections, refused };
  }

  /** Passes a client's connection through to this target. */
  relay(client: Socket, upstream: Socket): void {
    const relay = new Relay(client, upstream, () => {
      this.#relays.delete(relay);
      if (this.#draining) this.onChange(this);
    });
    this.#relays.add(relay);
  }

  /** Stops giving new connections to the target. */
  drain(): void {
    if (this.#draining) return;
    this.#draining = true;
    this.#since = new Date();
    this.#reason = 'detached';
    this.#stopWatching();
  }

  /** Takes the target back as if it were new, with its remaining connections. */
  resume(): void {
    if (!this.#draining) return;
    this.#draining = false;
    this.#health = INITIAL_HEALTH;
    this.#since = new Date();
    this.#reason = null;
    this.#startWatching();
  }

  /** Sets whether the target is leaving. The time limits of its connections start with the first call with `true`. */
  leave(leaving: boolean): void {
    this.#leavingSince = leaving ? (this.#leavingSince ?? performance.now()) : null;
  }

  /** If the target is leaving, ends the connections that are idle or have reached their time limit. */
  endConnections(): void {
    if (this.#leavingSince === null) return;
    const leavingFor = performance.now() - this.#leavingSince;
    for (const relay of this.#relays) {
      if (this.#isBetweenRequests(relay, leavingFor)) relay.close();
      else if (leavingFor >= this.options.drain_ms) relay.reset();
    }
  }

  #isBetweenRequests(relay: Relay, leavingFor: number): boolean {
    const { quiescent_ms, first_request_ms, busy_ms, drain_ms } = this.options;
    if (quiescent_ms === null) return false;
    if (relay.isFirstRequest && leavingFor < drain_ms) return relay.isQuiescent(first_request_ms);
    return relay.isQuiescent(leavingFor < busy_ms ? quiescent_ms : Math.min(quiescent_ms, BETWEEN_MS));
  }

  /** Cuts every connection and stops checking. */
  close(): void {
    this.#draining = true;
    this.#stopWatching();
    for (const relay of this.#relays) relay.reset();
  }

  #startWatching(): void {
    this.#watch = new AbortController();
    void this.#poll(this.#watch.signal);
  }

  async #poll(watch: AbortSignal): Promise<void> {
    const reason = await this.#check.run();
    if (watch.aborted) return;
    const before = this.#health.state;
    this.#health = nextHealth(this.#health, reason === null, this.options);
    this.#reason = reason;
    this.#timer = setTimeout(() => void this.#poll(watch), this.options.health_interval_ms);
    if (this.#health.state === before) return;
    this.#since = new Date();
    this.onChange(this);
  }

  #stopWatching(): void {
    this.#watch.abort();
    clearTimeout(this.#timer);
    this.#check.close();
  }
}

/**
 * The health check of one target: an HTTPS GET that does not verify the certificate, as network load balancers do.
 * The connection is kept between checks: a handshake four times a second for every target would cost more than
 * the traffic.
 */
class HealthCheck {
  isPreferred = false;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1, rejectUnauthorized: false });

  constructor(
    readonly address: string,
    private readonly options: BalancerRules,
  ) {}

  /** Null when the target is healthy (HTTP 200 to 399), else the reason in a few words. */
  async run(): Promise<string | null> {
    const signal = AbortSignal.timeout(this.options.health_timeout_ms);
    try {
      const status = await this.#get(signal);
      return status >= 200 && status < 400 ? null : `status ${status}`;
    } catch (error) {
      return signal.aborted ? `no answer in ${this.options.health_timeout_ms} ms` : reasonOf(error);
    }
  }

  close(): void {
    this.#agent.destroy();
  }

  async #get(signal: AbortSignal): Promise<number> {
    const { health_port, health_path: path } = this.options;
    const at = targetPort(this.address, health_port);
    let sent: ClientRequest | undefined;
    const onRequest = (request: ClientRequest) => (sent = request);
    try {
      const request = { protocol: 'https:', ...at, path, agent: this.#agent, signal, onRequest };
      const { status, headers } = await httpText(request);
      this.isPreferred = PREFERRED_HEADER in headers;
      return status;
    } catch (error) {
      // The target may have closed a kept connection since the last check: that says nothing about its health.
      if (sent?.reusedSocket && !signal.aborted) return await this.#get(signal);
      throw error;
    }
  }
}
