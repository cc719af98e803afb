import { nodeOf, type PlanContext, recordOf } from '../context.js';
import { type Decision, held, type Stage, step, waitedFor, waitFor } from '../decision.js';
import { isLedByOther } from '../downgrade.js';
import { canLoseVote } from '../quorum.js';
import { hasFailedJoin, resetFailedJoin } from './failed-join.js';
import { successorOnServer } from './leadership.js';
import { isReplacedInPlace } from './peer-seal.js';
import { RECONCILE_TIME } from './promote.js';

/**
 * Removes members that are not wanted, one at a time: the dead first, the leader last (law 3). Followers that
 * vote lose their votes in the same order, and stay.
 */
export const remove: Stage = (ctx) => {
  const { retirees, outgoing, live, voters, leader, capabilities } = ctx;
  const stillborn = retirees.find((id) => hasFailedJoin(ctx, id));
  if (stillborn !== undefined) return resetFailedJoin(stillborn);
  const dead = retirees.find((id) => !live.has(id));
  if (dead !== undefined) {
    return awaitSentOn(ctx, dead) ?? takeOut(ctx, dead, `${dead} is not in the stack and does not serve`);
  }
  const unable = retirees.find((id) => cannotFollow(ctx, id));
  if (unable !== undefined) return takeOut(ctx, unable, `${unable} cannot read what the new engine writes`);
  const followers = outgoing.filter((id) => id !== leader && voters.includes(id));
  const voteless = retirees.filter((id) => !voters.includes(id));
  if (capabilities.nonVoters) {
    const demoted = demoteNext(ctx, followers);
    if (demoted !== null) return demoted;
    if (leader !== null && outgoing.includes(leader)) return null;
  }
  // The others leave while the former leader has to stay.
  const former = formerLeader(ctx, voteless);
  const other = former && voteless.find((id) => id !== former);
  if (other) return takeOut(ctx, other, `${other} is not in the stack and has no vote`);
  const next = voteless[0] ?? followers[0];
  if (next === undefined) return null;
  return (
    awaitSentOn(ctx, next) ??
    takeOut(
      ctx,
      next,
      `${next} is not in the stack${voters.includes(next) ? ' and is a follower' : ' and has no vote'}`,
    )
  );
};

/** Which of these nodes led until we moved leadership: it was demoted last. Undefined after an election of its own. */
function formerLeader(ctx: PlanContext, nodes: readonly string[]): string | undefined {
  const demoted = (id: string) => recordOf(ctx, id).demoteAskedAt ?? Number.POSITIVE_INFINITY;
  const last = nodes.toSorted((a, b) => demoted(a) - demoted(b)).at(-1);
  return last !== undefined && demoted(last) <= (ctx.opState.lastLeadershipMoveAt ?? 0) ? last : undefined;
}

/** Whether a node has the former engine while the new one is the leader: such a node applies no log entries (measured). */
function cannotFollow(ctx: PlanContext, id: string): boolean {
  const name = nodeOf(ctx, id).report?.release?.name;
  return id !== ctx.leader && name !== undefined && name !== ctx.desired.engine.name && !isLedByOther(ctx);
}

/**
 * How long a former leader stays once the next one serves, milliseconds. Until then standbys redirect clients to the
 * former one, and the stock client repeats its requests there for up to 4.5 s. It forwards them like any standby.
 */
const SENT_ON = 5_000;
/** The longest that it stays for clients who wait there because it cannot forward yet: three tries of ten seconds. */
const HELD = 35_000;

function awaitSentOn(ctx: PlanContext, node: string): Decision | null {
  const { opState, observed, now } = ctx;
  if (opState.lastLeadershipMoveAt === null) return null;
  // That is noted before the step, which may take long, and so may the election.
  const moved = Math.max(opState.lastLeadershipMoveAt, observed.cluster?.activeSince ?? 0);
  // The leader's clock may be ahead.
  const stayed = Math.max(now - moved, waitedFor(ctx, 'leadership-spacing', [node]));
  const { report } = nodeOf(ctx, node);
  const usual = successorOnServer(ctx, node) === undefined ? SENT_ON : 0;
  if (stayed >= ((report?.heldClientAgo ?? SENT_ON) < SENT_ON ? HELD : usual)) return null;
  // Only the node's own word counts, and silence is none: an engine does not answer while it gives up leadership.
  if (report?.process !== 'running' || report.sealed === true) return null;
  return waitFor(ctx, {
    phase: 'retire',
    until: 'leadership-spacing',
    nodes: [node],
    reason: `clients that were redirected to ${node} while leadership moved may still retry there`,
  });
}

function takeOut(ctx: PlanContext, node: string, reason: string): Decision {
  if (!canLoseVote(ctx, node)) return atRisk(ctx, node);
  return step(
    'retire',
    {
      type: 'remove',
      node,
      ...(isReplacedInPlace(ctx, node) && { isReplacedInPlace: true }),
      ...beforeStepDown(ctx, node),
    },
    reason,
  );
}

/** Marks the step that leaves the leader as the last old voter, on a server that it shares with a new one. */
function beforeStepDown(ctx: PlanContext, node: string): { readonly beforeStepDownOf?: string } {
  const { leader, outgoing, voters, live } = ctx;
  const old = outgoing.filter((id) => voters.includes(id));
  if (leader === null || node === leader || !live.has(node)) return {};
  if (old.length !== 2 || !old.includes(leader) || !old.includes(node)) return {};
  const { host } = nodeOf(ctx, leader);
  const isShared = host !== undefined && voters.some((id) => id !== leader && nodeOf(ctx, id).host === host);
  return isShared ? { beforeStepDownOf: leader } : {};
}

/** Demotes one standby after the other, then the leader; the next leader carries the leader's demotion out. */
function demoteNext(ctx: PlanContext, followers: readonly string[]): Decision | null {
  const { leader, outgoing, following } = ctx;
  const last = leader !== null && outgoing.includes(leader) ? leader : undefined;
  const next = followers[0] ?? (last !== undefined && !wasAsked(ctx, last) ? last : undefined);
  if (next === undefined) return null;
  if (!canLoseVote(ctx, next)) return atRisk(ctx, next);
  if (next === last || !wasAsked(ctx, next)) {
    const why = following.includes(next)
      ? 'is a follower and must not vote'
      : 'is not in the stack and must not become the leader again';
    return step('retire', { type: 'demote', node: next, ...beforeStepDown(ctx, next) }, `${next} ${why}`);
  }
  return waitFor(ctx, {
    phase: 'retire',
    until: 'non-voter',
    nodes: [next],
    reason: `${next} loses its vote at autopilot's next round`,
    late: () =>
      held(
        'QRT-NOT-DEMOTED',
        `${next} was to be demoted and is still a voter.`,
        'Check the autopilot state (quorate status), then deploy again.',
      ),
  });
}

function wasAsked(ctx: PlanContext, id: string): boolean {
  const { demoteAskedAt } = recordOf(ctx, id);
  if (demoteAskedAt === null) return false;
  if (id !== ctx.leader) return ctx.now - demoteAskedAt <= RECONCILE_TIME;
  return demoteAskedAt >= (ctx.observed.cluster?.activeSince ?? 0);
}

function atRisk(ctx: PlanContext, node: string): Decision {
  const alive = ctx.voters.filter((id) => ctx.live.has(id)).length;
  return held(
    'QRT-QUORUM-AT-RISK',
    `Demoting ${node} would leave too few live voters: ${alive} of ${ctx.voters.length} are live.`,
    'Bring back the voters that are down (quorate status lists them), then deploy again.',
  );
}
