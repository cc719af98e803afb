import { list, nodeOf } from '../context.js';
import { held, type Stage, step, together, waitFor } from '../decision.js';
import { isProvenDead } from '../node-state.js';
import { confirmRemovals } from './confirm.js';
import { hasFailedJoin, resetFailedJoin } from './failed-join.js';

/**
 * Removes joiners of an earlier attempt that are not wanted any more and never got a vote. They go before any other
 * joiner gets a vote, because they would get one with it.
 */
export const dropSuperseded: Stage = (ctx) => {
  const { retirees, voters, established, voting, observed } = ctx;
  const superseded = retirees.filter((id) => !voters.includes(id) && !established.includes(id));
  const votesAhead = voting.some((id) => !voters.includes(id));
  if (!votesAhead) return null;
  const unconfirmed = confirmRemovals(ctx);
  if (superseded.length === 0 || unconfirmed !== null) return unconfirmed;
  const withdrawn = together(
    'retire',
    superseded.filter((id) => nodeOf(ctx, id).report?.admitted === true),
    (node) => ({ type: 'withdraw', node }),
    (node) => `${node} is no longer in the stack`,
  );
  if (withdrawn !== null) return withdrawn;
  const node = superseded.find((id) => nodeOf(ctx, id).report !== null || isProvenDead(nodeOf(ctx, id), observed));
  if (node !== undefined) {
    if (hasFailedJoin(ctx, node)) return resetFailedJoin(node);
    return step(
      'retire',
      { type: 'remove', node },
      `${node} is no longer in the stack, and must not be promoted with the others`,
    );
  }
  return waitFor(ctx, {
    phase: 'retire',
    until: 'agent',
    nodes: superseded,
    reason: `no answer from ${list(superseded)}, which would get a vote with the others`,
    late: () =>
      held(
        'QRT-NODE-UNKNOWN',
        `No answer from ${list(superseded)}, left over from an earlier attempt; it is not known to be down.`,
        `Wait until the platform reports its state, or declare it lost: quorate node remove ${ctx.desired.environment} ${superseded[0] ?? 'NODE'} --lost.`,
        superseded,
      ),
  });
};
