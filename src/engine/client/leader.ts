import * as z from 'zod';
import { type WaitOptions, waitUntil } from '../../lib/wait-until.js';
import type { CallOptions } from './options.js';
import type { Transport } from './transport.js';

export const leaderBody = z.object({
  ha_enabled: z.boolean(),
  is_self: z.boolean().default(false),
  active_time: z.string().optional(),
  leader_address: z.string().default(''),
  leader_cluster_address: z.string().default(''),
  raft_committed_index: z.number().optional(),
  raft_applied_index: z.number().optional(),
});
export type Leader = z.infer<typeof leaderBody>;

export interface StepDownOptions extends CallOptions {
  /** Whether a standby refuses, instead of making the active node step down. @default false */
  readonly onlySelf?: boolean;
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
