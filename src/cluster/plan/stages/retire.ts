import { list, nodeOf, type PlanContext, recordOf } from '../context.js';
import { held, type Stage, together, waitFor } from '../decision.js';
import { isProvenDead } from '../node-state.js';

/** Unknown is not down (law 9): a member that cannot be reached stops every removal. */
export const checkUnknown: Stage = (ctx) => {
  const { retirees, observed } = ctx;
  const unknown = retirees.filter((id) => {
    const node = nodeOf(ctx, id);
    return node.report === null && !isProvenDead(node, observed);
  });
  if (unknown.length === 0) return null;
  const states = unknown.map((id) => `${id} (machine ${nodeOf(ctx, id).machine})`).join(', ');
  return waitFor(ctx, {
    phase: 'retire',
    until: 'agent',
    nodes: unknown,
    reason: `${states}: no answer, and it is not known to be down`,
    late: () =>
      held(
        'QRT-NODE-UNKNOWN',
        `${states}: no answer, and it is not known to be down; it is not removed.`,
        `Wait until the platform reports its state, or declare it lost: quorate node remove ${ctx.desired.environment} ${unknown[0] ?? 'NODE'} --lost.`,
        unknown,
      ),
  });
};

/** Takes traffic from every node that is to be removed or to become a non-voter, before its membership changes. */
export const withdraw: Stage = (ctx) => {
  const { retirees, outgoing, following, desired } = ctx;
  const withdrawn = together(
    'retire',
    retirees.filter((id) => nodeOf(ctx, id).report?.admitted === true),
    (node) => ({ type: 'withdraw', node }),
    (node) => `${node} leaves: its clients move while everything still works`,
  );
  const turned = together(
    'retire',
    outgoing.filter((id) => following.includes(id) && nodeOf(ctx, id).report?.follows !== true),
    (node) => ({ type: 'follow', node }),
    (node) => `${node} becomes a non-voter: its clients move while everything still works`,
  );
  if (withdrawn !== null || turned !== null || !desired.balancer) return withdrawn ?? turned;
  const draining = outgoing.filter((id) => isDraining(ctx, id));
  if (draining.length === 0) return null;
  return waitFor(ctx, {
    phase: 'retire',
    until: 'drained',
    nodes: draining,
    reason: `connections that clients still hold to ${list(draining)} get time to close`,
  });
};

/** Whether a node still has client connections, and time left for them to end. */
function isDraining(ctx: PlanContext, id: string): boolean {
  const { target, report } = nodeOf(ctx, id);
  const { withdrawnAt } = recordOf(ctx, id);
  if (report === null || target === 'absent' || target === 'drained' || withdrawnAt === null) return false;
  return ctx.now - withdrawnAt < ctx.desired.timing.drain + (ctx.observed.balancerDelays?.withdrawal ?? 0);
}
