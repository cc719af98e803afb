import type { NodeReport } from '../../model/index.js';
import { nodeOf, type PlanContext, recordOf } from '../context.js';
import { isDamaged } from './wake.js';

/** State of a wanted node that is not a member yet. */
export type NonMember =
  | 'unreachable'
  | 'unconfigured'
  | 'stopped'
  | 'silent'
  /** It has data that a join or an earlier membership in this cluster left behind. */
  | 'leftover'
  /** It has data that we know nothing about. */
  | 'foreign'
  /** It was asked to join; with the Shamir seal it becomes a member once it is unsealed. */
  | 'pending'
  | 'joining'
  | 'ready';

/** Judges a node that is not in the configuration. */
export function outsiderState(ctx: PlanContext, id: string): NonMember {
  const node = nodeOf(ctx, id);
  const { report } = node;
  if (report === null) return 'unreachable';
  if (node.configuration === 'none' || node.configuration === 'outdated' || !report.enrolled) return 'unconfigured';
  const { joinAskedAt, removeAskedAt, startAskedAt, resetAskedAt } = recordOf(ctx, id);
  if (report.process === 'stopped') return startAskedAt === null ? 'stopped' : 'silent';
  // An engine with damaged data never answers, but a node that we removed has nothing worth keeping.
  if (removeAskedAt !== null && resetAskedAt === null && isDamaged(ctx, id)) return 'leftover';
  if (report.process !== 'running' || report.initialized === null) return 'silent';
  if (!report.hasData && !report.initialized) return 'ready';
  if (isPending(ctx, id, report)) return 'pending';
  const recent = joinAskedAt !== null && ctx.now - joinAskedAt < ctx.desired.timing.contact;
  if (recent) return 'joining';
  const ours = report.clusterId !== null && report.clusterId === ctx.observed.cluster?.clusterId;
  if (resetAskedAt !== null) return 'silent';
  return ours || report.removed === true || joinAskedAt !== null || removeAskedAt !== null ? 'leftover' : 'foreign';
}

/**
 * Whether a node still needs shares to join. With the Shamir seal a node that was asked to join becomes a member only
 * once it is unsealed, although Vault calls it initialized at once. In a lab this has a time limit; people take the
 * time they need.
 */
function isPending(ctx: PlanContext, id: string, report: NodeReport): boolean {
  const { desired, now } = ctx;
  const { joinAskedAt, removeAskedAt } = recordOf(ctx, id);
  if (desired.seal !== 'shamir' || joinAskedAt === null || removeAskedAt !== null) return false;
  if (report.sealed !== true || report.removed === true) return false;
  return !report.hasData || !desired.unattendedUnseal || now - joinAskedAt < desired.timing.patience;
}

/** Whether a node passes every check that is possible before the join (law 4): empty, configured, closed, answering. */
export function isReadyToJoin(ctx: PlanContext, id: string): boolean {
  return outsiderState(ctx, id) === 'ready';
}
