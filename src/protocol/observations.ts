// What an agent has observed over time. Ages are measured on the node, so that they need no agreement of clocks.
import * as z from 'zod';

/** A listener of a node, or `clients` for the port of its server that is redirected to it. */
export const pathName = z.enum(['api', 'cluster', 'peers', 'clients']);
export type PathName = z.infer<typeof pathName>;

/**
 * - `refused`: the connection is refused or reset.
 * - `dropped`: no connection is established.
 * - `stalled`: a connection is established, and a request of several packets gets no answer.
 * - `foreign`: something other than the cluster answers.
 */
export const pathFailure = z.enum(['refused', 'dropped', 'stalled', 'foreign']);
export type PathFailure = z.infer<typeof pathFailure>;

/** The latest probes of one port, each on a new connection. A node also probes its own ports. */
export const probedPath = z.object({
  /** Id of the node that was probed. */
  to: z.string(),
  path: pathName,
  port: z.number(),
  /** Null if the last probe succeeded. */
  failure: pathFailure.nullable(),
  /** Milliseconds since the last probe began. */
  age_ms: z.number(),
  /** Milliseconds since the probes began to succeed, or to fail, without interruption. */
  for_ms: z.number(),
  /** Whether any probe has succeeded since the agent started. */
  worked: z.boolean(),
});
export type ProbedPath = z.infer<typeof probedPath>;

/** An older probe is no evidence. */
export const FRESH_PROBE_MS = 60_000;

/** The checks that an agent repeats while its engine serves. */
export const agentCheck = z.enum(['replication', 'audit', 'snapshots', 'background']);
export type AgentCheck = z.infer<typeof agentCheck>;

/** An exit of the engine that its agent did not ask for. */
const engineExit = z.object({
  ago_ms: z.number(),
  /** For example `killed by SIGKILL` or `out of memory`. */
  how: z.string(),
  /** Whether it was the leader. */
  led: z.boolean(),
});
export type EngineExit = z.infer<typeof engineExit>;

export const OUT_OF_MEMORY = 'out of memory';

/** Lines that never reached an audit file of the server. `at` is the time of the last loss (ISO 8601). */
export const droppedLines = z.object({ lines: z.number(), at: z.string() });

export const observations = z.object({
  paths: z.array(probedPath),
  /** Milliseconds for which the engine has been unsealed, and has answered its agent without interruption. */
  unsealed_ms: z.number(),
  /** The checks without a fresh result. They are `overdue` if the engine has served for too long without one. */
  unknown: z.array(z.object({ check: agentCheck, for_ms: z.number(), overdue: z.boolean() })),
  /** Of the last day, oldest first. */
  exits: z.array(engineExit),
  /** Milliseconds since each time in the last day that the running engine lost leadership without stepping down. */
  leadership_lost_ms_ago: z.array(z.number()),
  /** The error of an audit device that fails while the node's own file works. */
  audit_device_failure: z.string().optional(),
  /** `record` is the file that holds the count. */
  dropped_audit: z.array(droppedLines.extend({ file: z.string(), record: z.string() })),
});
export type Observations = z.infer<typeof observations>;
