import * as z from 'zod';
import { stepRecord } from '../schema/index.js';
import { sample } from './canary/sample.js';
import { membershipMoment } from './membership.js';

const tolerance = z.number().int().nonnegative().nullable();

/** What a cluster ran before or after; `version` is null where it could not be read. */
export const release = z.object({
  engine: z.string(),
  version: z.string().nullable(),
  /** Machines that were the members, or were planned as members. */
  nodes: z.array(z.string()),
});
export type Release = z.infer<typeof release>;

/** One step of the journal. Its voters, quorum and tolerance are those that the plan promised for its end. */
export const reportedStep = z.object({
  step: z.string(),
  /** The step as data; null for one that only has words. */
  what: stepRecord.nullable(),
  reason: z.string().nullable(),
  state: z.enum(['done', 'failed', 'unfinished']),
  /** Milliseconds since the epoch. */
  from: z.number(),
  to: z.number(),
  voters: z.number().int().nullable(),
  quorum: z.number().int().nullable(),
  tolerance,
  /** Error of a failed step. */
  result: z.string().nullable(),
});
export type ReportedStep = z.infer<typeof reportedStep>;

/** What a canary measured during the operation. */
export const reportedCanary = z.object({
  policy: z.string(),
  connection: z.enum(['fresh', 'kept']),
  /** Milliseconds from one write to the next, shortest while leadership moves; null without any sample. */
  interval_ms: z.object({ least: z.number(), most: z.number() }).nullable(),
  /** Why there is no measurement, or why it is incomplete. */
  problem: z.string().nullable(),
  writes: z.number().int(),
  acknowledged: z.number().int(),
  failed: z.number().int(),
  /** Acknowledged writes that were gone later. */
  lost: z.number().int(),
  /** Acknowledged writes without a clear answer whether they were kept. */
  unproven: z.number().int(),
  /** Longest time without an acknowledged write, rounded up for a client that writes every 50 ms; null without any sample. */
  gap: z.object({ ms: z.number(), from: z.number(), to: z.number() }).nullable(),
  samples: z.array(sample),
});
export type ReportedCanary = z.infer<typeof reportedCanary>;

/** A stretch of time, milliseconds since the epoch. */
export const reportedWindow = z.object({ from: z.number(), to: z.number() });
export type ReportedWindow = z.infer<typeof reportedWindow>;

/** What happened to the members of a cluster in one operation. All instants are milliseconds since the epoch. */
export const rolloutReportSchema = z.object({
  schema: z.literal(1),
  environment: z.string(),
  cluster: z.string(),
  operation: z.string(),
  /**
   * `upgrade`: another version, newer or not; `rollout`: other machines of the same version; `repair`: machines that
   * were dead; `scale`: more or fewer machines.
   */
  kind: z.enum(['upgrade', 'rollout', 'repair', 'scale']),
  /** Error of the operation; null when it reached its end. */
  failure: z.string().nullable(),
  from: z.number(),
  to: z.number(),
  before: release,
  after: release,
  replaced: z.number().int(),
  leaders: z.array(z.string()),
  /** Lowest number of servers that could still have failed, at any recorded moment; null when that is unknown. */
  lowest_tolerance: tolerance,
  /** Observed time with a tolerance of 0, in milliseconds; `unheard_ms` may hide more. Null when it is unknown. */
  no_tolerance_ms: z.number().nullable(),
  /**
   * Longest time, in milliseconds, for which a voter did not tell its state (it was silent, or heard no leader) and
   * counted by its last known state. From ten seconds on, `lowest_tolerance` is unknown unless it is 0.
   */
  unheard_ms: z.number(),
  /** Time in which an unplanned election could have made the new version lead; null when there was no such risk. */
  risk_window: reportedWindow.nullable(),
  /**
   * When a node of the new version was first seen as leader; null when none was, when the version stayed the same, and
   * for a return to an older version.
   */
  no_return: z.number().nullable(),
  steps: z.array(reportedStep),
  membership: z.array(membershipMoment),
  /** Null when nothing was measured: the stack turned it off, or has no load balancer. */
  canary: reportedCanary.nullable(),
  /** A second client, which keeps its connections. Left out without a measurement. */
  kept_canary: reportedCanary.optional(),
  /** The writes of both clients, which never retry. Left out without a write. */
  requests: z.object({ total: z.number().int(), failed: z.number().int(), slowest_ms: z.number() }).optional(),
});
export type RolloutReport = z.infer<typeof rolloutReportSchema>;
