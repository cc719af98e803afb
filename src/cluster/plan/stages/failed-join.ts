import { nodeOf, type PlanContext } from '../context.js';
import { type Decision, step } from '../decision.js';

/**
 * Whether a joiner that is not wanted any more never got its first log. Such a node has to be wiped before it is
 * removed, or its own `retry_join` would bring it back forever.
 */
export function hasFailedJoin(ctx: PlanContext, id: string): boolean {
  const { report } = nodeOf(ctx, id);
  return !ctx.voters.includes(id) && report?.hasData === true && report.shares === 0;
}

export function resetFailedJoin(node: string): Decision {
  return step(
    'retire',
    { type: 'reset', node, member: true },
    `${node} never finished joining and is not in the stack`,
  );
}
