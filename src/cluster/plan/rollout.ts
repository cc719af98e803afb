import { nodeOf, type PlanContext } from './context.js';
import { isProvenDead } from './node-state.js';

/** Whether members that serve are being replaced by new ones, as opposed to repair and scaling. */
export function isRollout(ctx: PlanContext): boolean {
  const { retirees, newcomers, rollingBack } = ctx;
  return !rollingBack && newcomers.length > 0 && retirees.some((id) => mayServe(ctx, id));
}

/** Unknown is not down (law 9): a node that does not answer may still serve. */
function mayServe(ctx: PlanContext, id: string): boolean {
  const node = nodeOf(ctx, id);
  return ctx.live.has(id) || (node.report === null && !isProvenDead(node, ctx.observed));
}

/** Name of one rollout, under which its snapshot and its hook are remembered. */
export function rolloutKey(ctx: PlanContext): string {
  const { engine } = ctx.desired;
  return `${engine.name}@${engine.version} ${ctx.desired.nodes.map((node) => node.id).join(',')}`;
}

/** Whether the user's hook still has to pass for this rollout. */
export function isHookOpen(ctx: PlanContext): boolean {
  const { desired, opState } = ctx;
  return desired.hook && isRollout(ctx) && opState.hookDoneFor !== rolloutKey(ctx);
}
