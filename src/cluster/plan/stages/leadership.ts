import { hasPortBlock, ipOf } from '../../../schema/index.js';
import { nodeOf, type PlanContext } from '../context.js';
import { type Decision, held, type Stage, step, waitFor } from '../decision.js';
import { isLedByOther } from '../downgrade.js';
import { canLoseVote } from '../quorum.js';
import { hasFault } from './wake.js';

/**
 * Moves leadership once, when the leader is the last of the old voters (law 6). Between rollouts it leaves a leader that
 * the others cannot reach.
 */
export const moveLeadership: Stage = (ctx) => {
  const { leader, outgoing, voters } = ctx;
  if (leader !== null && outgoing.length === 0 && hasFault(ctx, leader, 'port-taken') && voters.length > 1) {
    return moveFrom(
      ctx,
      leader,
      `another program uses the cluster port of ${leader}: standbys cannot forward writes to it`,
    );
  }
  if (leader === null || !outgoing.includes(leader) || !canLoseVote(ctx, leader)) return null;
  if (outgoing.some((id) => id !== leader && voters.includes(id))) return null;
  // Vault panics on what OpenBao writes, and one of two voters is no quorum. A leader that is removed steps down.
  if (voters.length === 2 && isLedByOther(ctx)) {
    const reason = `${leader} could not follow the new engine, which needs its vote until it is removed`;
    return step('move-leadership', { type: 'remove', node: leader, isLeader: true }, reason);
  }
  return moveFrom(ctx, leader, `${leader} is the last old voter and is the leader`);
};

/** Takes leadership from this node, once enough time has passed since leadership last moved. */
export function moveFrom(ctx: PlanContext, leader: string, reason: string): Decision {
  const { opState, observed, desired, now } = ctx;
  const asked = opState.lastLeadershipMoveAt ?? 0;
  const since = observed.cluster?.activeSince ?? 0;
  if (now - Math.max(asked, since) >= desired.timing.leadershipSpacing) {
    const redirectsTo = successorOnServer(ctx, leader);
    return step('move-leadership', { type: 'step-down', node: leader, ...(redirectsTo && { redirectsTo }) }, reason);
  }
  return waitFor(ctx, {
    phase: 'move-leadership',
    until: asked > since ? 'new-leader' : 'leadership-spacing',
    nodes: [leader],
    reason:
      asked > since
        ? `${leader} was asked to step down: a new node takes over`
        : 'a node that stepped down sleeps: leadership moves at most once in that time',
    late: () =>
      held(
        'QRT-LEADER-STAYS',
        `${leader} is still the leader although it was asked to step down.`,
        `Check \`quorate logs ${desired.environment} ${leader}\` and the health of the new voters, then deploy again.`,
      ),
  });
}

/** The node that serves clients on the IP address of one that leaves, and so can take its redirected clients too. */
export function successorOnServer(ctx: PlanContext, id: string): string | undefined {
  const own = ctx.servers.find((server) => server.id === id)?.address;
  if (own === undefined || ctx.rollingBack || !ctx.retirees.includes(id)) return undefined;
  const next = ctx.desired.nodes.find(({ address }) => hasPortBlock(address) && ipOf(address) === ipOf(own));
  return next && nodeOf(ctx, next.id).report?.admitted ? next.id : undefined;
}
