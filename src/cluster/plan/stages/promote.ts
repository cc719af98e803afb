import { list, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, type Stage, step, together, waitFor } from '../decision.js';

/** How long a promotion or demotion may take to be carried out before it is asked for again, milliseconds. */
export const RECONCILE_TIME = 15_000;

/** Gives wanted nodes their votes, and non-voters none. */
export const promote: Stage = (ctx) => {
  const { voting, members, voters, live, capabilities } = ctx;
  const waiting = voting.filter((id) => members.has(id) && !voters.includes(id) && live.has(id));
  if (waiting.length === 0) return null;
  return capabilities.nonVoters ? promoteByName(ctx, waiting) : releaseHold(ctx, waiting);
};

function promoteByName(ctx: PlanContext, waiting: readonly string[]): Decision {
  const unasked = waiting.filter((id) => {
    const { promoteAskedAt } = recordOf(ctx, id);
    return promoteAskedAt === null || ctx.now - promoteAskedAt > RECONCILE_TIME;
  });
  const asked = together(
    'promote',
    unasked,
    (node) => ({ type: 'promote', node }),
    (node) => `${node} is verified and is to be a voter`,
  );
  // A promoted node still waits for the stabilization time, which somebody may have raised since the join.
  const stabilization = ctx.observed.cluster?.membership?.autopilot.serverStabilizationTime ?? 0;
  const isDelayed = stabilization > ctx.desired.autopilot.serverStabilizationTime;
  return asked ?? (isDelayed ? releaseHold(ctx, waiting) : awaitVotes(ctx, waiting));
}

function releaseHold(ctx: PlanContext, waiting: readonly string[]): Decision {
  const settings = ctx.observed.cluster?.membership?.autopilot;
  if (settings !== undefined && (settings.serverStabilizationTime > 1 || settings.cleanupDeadServers)) {
    return step('promote', { type: 'release' }, `verified and ready for a vote: ${list(waiting)}`);
  }
  return awaitVotes(ctx, waiting);
}

function awaitVotes(ctx: PlanContext, nodes: readonly string[]): Decision {
  return waitFor(ctx, {
    phase: 'promote',
    until: 'voter',
    nodes,
    reason: `autopilot gives ${list(nodes)} a vote at its next round`,
    late: () =>
      held(
        'QRT-NOT-PROMOTED',
        `Autopilot did not make ${list(nodes)} a voter.`,
        'Check the autopilot state (quorate status), then deploy again.',
      ),
  });
}
