import * as z from 'zod';
import { listenerOf, PORTS } from '../../schema/index.js';

/** What a stack chooses of its balancer. */
export const balancerOptions = z.object({
  /** Port on which clients connect. */
  port: z.number().int().default(PORTS.api),
  /** Ports on which targets may serve them; the first that accepts is used. @default the same */
  target_ports: z.array(z.number().int()).optional(),
});
export type BalancerOptions = z.infer<typeof balancerOptions>;

/** Where a target has what a node with an address of its own has on this port. */
export function targetPort(address: string, usual: number): { readonly host: string; readonly port: number } {
  const { host, port: api } = listenerOf(address, 'api');
  return { host, port: api + usual - PORTS.api };
}

/** How a balancer checks and drains its targets: like a cloud's, but faster. Durations are in milliseconds. */
export const BALANCER_RULES = {
  health_port: PORTS.probe as number,
  health_path: '/ready',
  health_interval_ms: 250,
  health_timeout_ms: 1_000,
  /** Successes in a row that make an unhealthy target healthy; a new target needs one. */
  healthy_threshold: 2,
  /** Failures in a row that make a target unhealthy. */
  unhealthy_threshold: 2,
  /** Time for a target to accept a connection before the next target is tried. */
  connect_timeout_ms: 1_000,
  /** Connections of a leaving target are reset after this time. */
  drain_ms: 5_000,
  /**
   * Before `drain_ms`, a connection is closed cleanly if the target sent the last data and both sides have been silent
   * for this long: then it is kept alive between two requests, and no request is pending in it. Null, like in a cloud:
   * every connection stays until it ends or is reset.
   */
  quiescent_ms: 250 as number | null,
  /** The same for a connection whose first request may still be pending: from outside it looks idle, too. */
  first_request_ms: 2_000,
  /** After a target has been leaving for this long, even a busy connection is closed between two requests. */
  busy_ms: 1_000,
  /** Whether the connections of an unhealthy target end in the same way, while a healthy one can take over. */
  reset_on_unhealthy: true,
  /**
   * Whether the active node gets the new connections. Standbys answer some requests with a redirect that stock clients
   * cannot follow. A cloud's balancer cannot do this.
   */
  prefer_active: false,
};
export type BalancerRules = typeof BALANCER_RULES;
