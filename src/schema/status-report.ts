import * as z from 'zod';
import { engineName, snapshotState, systemState, visible } from '../protocol/index.js';

/** State of a node as an operator names it. */
export const nodeState = z.enum(['active', 'standby', 'sealed', 'uninitialized', 'removed', 'down', 'unknown']);
export type NodeState = z.infer<typeof nodeState>;

/** Something an operator should know, with its fix. */
export const problem = z.object({ code: z.string(), message: z.string(), fix: z.string() });
export type Problem = z.infer<typeof problem>;

/** Why a deploy or another command was last refused, or failed. */
export const refusal = z.object({
  /** ISO 8601. */
  when: z.string(),
  /** `user@host`. */
  who: z.string().transform(visible),
  /** What was being done. */
  what: z.string().transform(visible),
  /** The error's code, message and fix. */
  reason: z.string().transform(visible),
});
export type Refusal = z.infer<typeof refusal>;

/** `quorate status ENV --json`. Scripts of users read it, so a field is only renamed with a decision record. */
export const statusReport = z.object({
  environment: z.string(),
  cluster_id: z.string().nullable(),
  engine: z.object({ name: engineName, version: z.string() }).nullable(),
  healthy: z.boolean(),
  leader: z.string().nullable(),
  voters: z.number().int(),
  quorum: z.number().int(),
  failure_tolerance: z.number().int(),
  seal: z.object({ type: z.string() }).nullable(),
  load_balancer: z
    .object({
      address: z.string(),
      /** Port on which clients connect. */
      port: z.number().int().optional(),
      /** True when no target is healthy and traffic goes to all of them, as a network load balancer does. */
      failing_open: z.boolean(),
      targets: z.array(z.object({ id: z.string(), state: z.enum(['healthy', 'unhealthy', 'draining']) })),
    })
    .nullable(),
  /** The virtual IP address, and the nodes that hold it: one, if all is well. Left out where the stack has none. */
  virtual_ip: z.object({ address: z.string(), port: z.number().int(), holders: z.array(z.string()) }).optional(),
  nodes: z.array(
    z.object({
      id: z.string(),
      slot: z.string(),
      zone: z.string(),
      address: z.string(),
      /** The server that it runs in; only on hosts. */
      host: z.string().optional(),
      version: z.string().nullable(),
      image: z.string().nullable(),
      /** Its operating system, if its agent reports it. */
      system: systemState.optional(),
      state: nodeState,
      voter: z.boolean(),
      /** Set for a node in the site that does not lead: it is meant to have no vote. */
      follower: z.literal(true).optional(),
      applied_index: z.number().nullable(),
      /** Number of log entries that the node is behind the leader. */
      lag: z.number().nullable(),
    }),
  ),
  /** State of the scheduled snapshots, as the leader reports it; null without a schedule or without a leader. */
  snapshots: snapshotState.nullable().optional(),
  /** The last successful restore drill; null when there was none. */
  restore_drill: z.object({ when: z.string(), snapshot: z.string() }).nullable().optional(),
  /** The newest snapshot in escrow, which shares open without the auto-seal; null when there is none. */
  escrow: z.object({ when: z.string(), snapshot: z.string() }).nullable().optional(),
  /**
   * Why a deploy or a command was last refused or failed; null when there is nothing, or a later success made up for
   * it.
   */
  last_refusal: refusal.nullable().optional(),
  /** Why the engine's release should be replaced, and by which one; null when nothing is known against it. */
  engine_support: z.object({ reason: z.string(), take: z.string() }).nullable().optional(),
  /** Whether that release is safe by the release data of the day `as_of`. It has no bearing on `healthy`. */
  engine_safety: z
    .object({ state: z.enum(['safe', 'unsafe', 'unknown']), reason: z.string(), as_of: z.string() })
    .optional(),
  /** Who paused all changes, and since when (ISO 8601); null when deploys may continue. */
  paused: z.object({ by: z.string(), since: z.string() }).nullable(),
  problems: z.array(problem),
});
export type StatusReport = z.infer<typeof statusReport>;
