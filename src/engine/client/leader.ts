import * as z from 'zod';
import { type WaitOptions, waitUntil } from '../../lib/wait-until.js';
import type { CallOptions } from './options.js';
import type { Transport } from './transport.js';

const leaderBody = z.object({
  ha_enabled: z.boolean(),
  is_self: z.boolean().default(false),
  active_time: z.string().optional(),
  leader_address: z.string().default(''),
  leader_cluster_address: z.string().default(''),
  raft_committed_index: z.number().optional(),
  raft_applied_index: z.number().optional(),
});
export type Leader = z.infer<typeof leaderBody>;

/**
 * The leader, and this node's own Raft indexes. Needs no token. Makes a joining node send its first heartbeat at once.
 */
export function leader(transport: Transport, options?: CallOptions): Promise<Leader> {
  return transport.json({ method: 'GET', path: 'sys/leader' }, leaderBody, options);
}

export interface StepDownOptions extends CallOptions {
  /** Whether a standby refuses, instead of making the active node step down. @default false */
  readonly onlySelf?: boolean;
}

/** Makes the active node give up leadership. That takes at least 0.5 s. Do not repeat it within ten seconds. */
export function stepDown(transport: Transport, options?: StepDownOptions): Promise<void> {
  return transport.send({ method: 'PUT', path: 'sys/step-down', noForwarding: options?.onlySelf === true }, options);
}

/**
 * Makes a small write, which needs no token: the active node stores an answer for a second. A standby forwards the
 * request, or refuses it with 307 while it cannot.
 */
export function writeThrough(transport: Transport, options?: CallOptions): Promise<void> {
  return transport.send({ method: 'GET', path: 'sys/internal/ui/mounts', wrapFor: '1s' }, options);
}

/** Every standby forwards this path. The active node rejects the method before it uses its storage or its audit log. */
const FORWARDED = { method: 'GET', path: 'sys/step-down' } as const;
const METHOD_NOT_ALLOWED = 405;
/** A standby can keep a request for its former leader, while it forwards a later one. */
const ATTEMPT_MS = 2_000;

/**
 * Waits until the node is active, or forwards requests to the active node. False if it does neither by the deadline.
 *
 * @throws the signal's reason
 */
export async function awaitForwarding(transport: Transport, wait: WaitOptions): Promise<boolean> {
  const limits = { deadlineMs: Math.min(ATTEMPT_MS, wait.deadlineMs), ...(wait.signal && { signal: wait.signal }) };
  const forwards = async () => {
    const answer = await transport.answer(FORWARDED, limits).catch(() => undefined);
    return answer?.status === METHOD_NOT_ALLOWED || undefined;
  };
  return (await waitUntil(forwards, { intervalMs: 25, longestMs: 100, ...wait })) === true;
}

const haStatusBody = z.object({
  nodes: z.array(
    z.object({
      hostname: z.string(),
      api_address: z.string(),
      cluster_address: z.string(),
      active_node: z.boolean(),
      last_echo: z.string().nullish(),
      version: z.string().optional(),
    }),
  ),
});
export type HaNode = z.infer<typeof haStatusBody>['nodes'][number];

/** The nodes from which the active node has received heartbeats. */
export async function haStatus(transport: Transport, options?: CallOptions): Promise<HaNode[]> {
  return (await transport.json({ method: 'GET', path: 'sys/ha-status' }, haStatusBody, options)).nodes;
}
