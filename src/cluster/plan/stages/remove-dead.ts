import { nodeOf, type PlanContext } from '../context.js';
import { type Stage, step } from '../decision.js';
import { isProvenDead } from '../node-state.js';
import { canLoseVote, keepsQuorumWithout } from '../quorum.js';
import { confirmRemovals } from './confirm.js';
import { isReadyToJoin } from './non-member.js';

/**
 * Removes dead voters before another node can get a vote (law 3). A dead voter counts in the quorum: with its
 * replacement, three voters would become four, and every write would depend on a node that nobody has verified yet.
 */
export const removeDead: Stage = (ctx) => {
  const { voters, retirees, observed } = ctx;
  const dead = retirees.find((id) => voters.includes(id) && isProvenDead(nodeOf(ctx, id), observed));
  if (dead === undefined || !isDue(ctx, dead)) return null;
  const removal = step('retire', { type: 'remove', node: dead }, `${dead} is not in the stack and its machine is down`);
  return confirmRemovals(ctx) ?? removal;
};

/** Until a new node is about to vote, a machine that has only stopped could still restore a lost quorum. */
function isDue(ctx: PlanContext, dead: string): boolean {
  const { voting, voters, members, live } = ctx;
  if (voting.every((id) => voters.includes(id) && live.has(id))) return canLoseVote(ctx, dead);
  const isArriving = (id: string) => (members.has(id) ? ctx.newcomers.includes(id) : isReadyToJoin(ctx, id));
  return voting.some(isArriving) && keepsQuorumWithout(ctx, dead);
}
