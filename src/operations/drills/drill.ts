import { setTimeout as delay } from 'node:timers/promises';
import type { PlanContext } from '../../cluster/index.js';
import { assertSecretsSaved, awaitContext, isInSync, nodeOf, whoServes } from '../../cluster/index.js';
import type { Faults } from '../../platforms/index.js';
import type { AnyStep } from '../../schema/index.js';
import type { Job, JobStep } from '../job/job.js';

/** What was seen by a client that writes all the time through the load balancer, without retries. */
export interface ObservedWrites {
  readonly writes: number;
  readonly failed: number;
  /** Writes that were acknowledged and could not be found later. */
  readonly lost: number;
  /** Longest time without an acknowledged write, milliseconds; null without any. */
  readonly gap_ms: number | null;
  /** Why there is no measurement, or why it is not complete. */
  readonly problem: string | null;
}

/** The client that writes during a drill. */
export interface Writes {
  start(): void;
  stop(): Promise<ObservedWrites>;
}

/** What a drill uses to cause faults and to measure their effect. */
export interface DrillTools {
  readonly faults: Faults;
  /** Null when there is no single address for clients to write to, or when the stack wants no measurement. */
  readonly writes: Writes | null;
}

/** What a drill measured. */
export interface DrillReport {
  readonly drill: string;
  /** Machines that were struck. */
  readonly struck: readonly string[];
  readonly leader_before: string;
  readonly leader_after: string;
  /**
   * From the fault until a node led again, possibly the same one, milliseconds; 0 when the fault did not strike the
   * leader.
   */
  readonly leader_ms: number;
  /** From the end of the fault until every voter served and was in sync, milliseconds. */
  readonly whole_ms: number;
  readonly writes: ObservedWrites | null;
}

/** A fault that a drill causes in a healthy cluster and ends again. */
export interface Fault {
  readonly drill: string;
  /** Ids of the machines that are struck; at least one. */
  readonly struck: readonly string[];
  readonly step: AnyStep;
  readonly reason: string;
  /** Whether clients may find this node as the leader during the fault. */
  readonly mayLead: (id: string) => boolean;
  /** How long the fault lasts after another leader was seen, milliseconds. @default 0 */
  readonly lastsMs?: number;
  begin(): Promise<void>;
  /** Always called, even if the drill is interrupted. There may be nothing left to undo. */
  end(): Promise<void>;
}

/** How long writes are measured before the fault, so that a gap can be told from a slow start. */
const BASELINE_MS = 1_000;
const LEADER_MS = 60_000;
const WHOLE_MS = 180_000;

/** Causes the fault, waits for a leader, ends the fault, and waits until every voter is back. */
export function drillOf(before: PlanContext, leader: string, fault: Fault, { writes }: DrillTools): Job<DrillReport> {
  let after = leader;
  let leaderMs = 0;
  let wholeMs = 0;
  const strike: JobStep = {
    step: fault.step,
    reason: fault.reason,
    run: async (ctx) => {
      await assertSecretsSaved(ctx);
      writes?.start();
      await delay(BASELINE_MS, undefined, { signal: ctx.signal });
      const began = performance.now();
      try {
        await fault.begin();
        after = await awaitContext(ctx, {
          what: 'have a leader that clients can reach',
          deadlineMs: LEADER_MS,
          seen: (now) => (now.leader !== null && fault.mayLead(now.leader) ? now.leader : undefined),
          last: whoServes,
        });
        if (fault.struck.includes(leader)) leaderMs = Math.round(performance.now() - began);
        await delay(fault.lastsMs ?? 0, undefined, { signal: ctx.signal });
      } finally {
        await fault.end();
      }
    },
  };
  const recover: JobStep = {
    step: { type: 'await-voters' },
    reason: 'with the data it had, in sync, and without intervention',
    run: async (ctx) => {
      const began = performance.now();
      await awaitContext(ctx, {
        what: 'be healthy again',
        deadlineMs: WHOLE_MS,
        seen: (now) => (isWhole(now) && before.voters.every((id) => now.voters.includes(id)) ? true : undefined),
        last: whoServes,
      });
      wholeMs = Math.round(performance.now() - began);
    },
  };
  const measured = (one: JobStep): JobStep => ({
    ...one,
    run: async (ctx) => {
      try {
        await one.run(ctx);
      } catch (error) {
        await writes?.stop();
        throw error;
      }
    },
  });
  return {
    steps: [strike, recover].map(measured),
    conclude: async () => ({
      drill: fault.drill,
      struck: fault.struck,
      leader_before: leader,
      leader_after: after,
      leader_ms: leaderMs,
      whole_ms: wholeMs,
      writes: (await writes?.stop()) ?? null,
    }),
  };
}

/** Whether every voter serves and is in sync. */
export function isWhole(planContext: PlanContext): boolean {
  const { leader, voters, live, observed } = planContext;
  return leader !== null && voters.every((id) => live.has(id) && isInSync(nodeOf(planContext, id), observed));
}
