import { type Stage, step } from '../decision.js';
import { isProvenDead } from '../node-state.js';
import { nodeOf } from '../situation.js';
import { canLoseVote } from '../tally.js';
import { confirmRemovals } from './confirm.js';

/**
 * Removes dead voters as soon as every wanted voter votes, even if new ones are not trusted yet. Dead voters count in
 * the quorum, which has to bear the restart that a new node may need before it can be trusted.
 */
export const removeDead: Stage = (situation) => {
  const { voting, voters, live, retirees, observed } = situation;
  if (!voting.every((id) => voters.includes(id) && live.has(id))) return null;
  const dead = retirees.find((id) => voters.includes(id) && isProvenDead(nodeOf(situation, id), observed));
  if (dead === undefined || !canLoseVote(situation, dead)) return null;
  const removal = step('retire', { type: 'remove', node: dead }, `${dead} is not in the stack and its machine is down`);
  return confirmRemovals(situation) ?? removal;
};
