// One target of a Network Load Balancer, as its user guide describes it: "Health checks", "Register targets" and
// "Edit target group attributes".
import { request } from 'node:https';
import { connect, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { TargetGroup, TargetGroupAttribute } from '@aws-sdk/client-elastic-load-balancing-v2';

/** What no setting controls. */
export interface Delays {
  /** From the registration until the first health check. */
  readonly registrationMs: number;
  /** For which new connections still arrive after the target is reported as unhealthy. */
  readonly withdrawalMs: number;
}

export type Rules = ReturnType<typeof rulesOf> & Delays;

export function rulesOf(group: TargetGroup, attributes: readonly TargetGroupAttribute[]) {
  const attribute = (name: string) => attributes.find(({ Key }) => Key === name)?.Value;
  const terminates = attribute('target_health_state.unhealthy.connection_termination.enabled') !== 'false';
  const draining = terminates ? 0 : Number(attribute('target_health_state.unhealthy.draining_interval_seconds') ?? 0);
  return {
    port: Number(group.Port),
    check: { port: Number(group.HealthCheckPort), path: String(group.HealthCheckPath) },
    intervalMs: Number(group.HealthCheckIntervalSeconds) * 1_000,
    timeoutMs: Number(group.HealthCheckTimeoutSeconds) * 1_000,
    thresholds: { passed: Number(group.HealthyThresholdCount), failed: Number(group.UnhealthyThresholdCount) },
    /** Until the connections of an unhealthy target are reset. */
    unhealthyDrainingMs: draining * 1_000,
    deregistrationMs: Number(attribute('deregistration_delay.timeout_seconds') ?? 300) * 1_000,
  };
}

export class BalancerTarget {
  state: 'initial' | 'healthy' | 'unhealthy.draining' | 'unhealthy' | 'draining' | 'unused' = 'initial';
  #routedUntil = 0;
  #timer: NodeJS.Timeout | undefined;
  readonly #clients = new Set<Socket>();

  /** @param rules they may change */
  constructor(
    private readonly address: string,
    private readonly rules: Rules,
  ) {
    void this.#watch();
  }

  get isRegistered(): boolean {
    return this.state !== 'draining' && this.state !== 'unused';
  }

  /** Whether it gets new connections while the balancer does not fail open. */
  get isRouted(): boolean {
    return this.state === 'healthy' || Date.now() < this.#routedUntil;
  }

  pass(client: Socket): void {
    const target = connect({ host: this.address, port: this.rules.port, allowHalfOpen: true, noDelay: true });
    this.#clients.add(client);
    client.on('error', () => undefined).pipe(target);
    target.on('error', () => client.resetAndDestroy()).pipe(client);
    client.on('close', () => this.#clients.delete(client) && target.destroy());
  }

  deregister(): void {
    if (!this.isRegistered) return;
    this.state = 'draining';
    this.#after(this.rules.deregistrationMs, 'unused');
  }

  async #watch(): Promise<void> {
    await delay(this.rules.registrationMs);
    let streak = { passed: false, count: 0 };
    while (this.isRegistered) {
      const next = delay(this.rules.intervalMs);
      const passed = await this.#check();
      streak = { passed, count: streak.passed === passed ? streak.count + 1 : 1 };
      const needed = passed && this.state === 'initial' ? 1 : this.rules.thresholds[passed ? 'passed' : 'failed'];
      if (this.isRegistered && streak.count >= needed) this.#become(passed);
      await next;
    }
  }

  #become(isHealthy: boolean): void {
    if (isHealthy) {
      clearTimeout(this.#timer);
      this.state = 'healthy';
    } else if (this.state === 'healthy') {
      this.state = 'unhealthy.draining';
      this.#routedUntil = Date.now() + this.rules.withdrawalMs;
      this.#after(this.rules.unhealthyDrainingMs, 'unhealthy');
    } else if (this.state === 'initial') this.state = 'unhealthy';
  }

  #after(ms: number, state: 'unhealthy' | 'unused'): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.state = state;
      for (const client of this.#clients) client.resetAndDestroy();
    }, ms);
  }

  #check(): Promise<boolean> {
    const { check, timeoutMs } = this.rules;
    const options = { host: this.address, ...check, rejectUnauthorized: false, agent: false };
    return new Promise((resolve) => {
      request({ ...options, signal: AbortSignal.timeout(timeoutMs) }, (answer) =>
        resolve(answer.on('error', () => undefined).resume().statusCode === 200),
      )
        .on('error', () => resolve(false))
        .end();
    });
  }
}
