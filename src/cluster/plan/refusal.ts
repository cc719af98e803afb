// The planner's refusals on their own, so that they can be checked before anything is changed.
import type { PlanProblem } from '../model/index.js';
import type { PlanContext } from './context.js';
import type { Decision, Stage } from './decision.js';
import { initialize } from './stages/bootstrap.js';
import { checkConsistency } from './stages/consistency.js';
import { migrateSeal, migrationObstacle } from './stages/migrate-seal.js';
import { checkSites } from './stages/non-voters.js';
import { checkPlugins } from './stages/plugins.js';
import { checkRequest } from './stages/request.js';
import { checkVersions } from './stages/versions.js';

/** Refuses a seal, version or image that a later stage would refuse, ahead of every stage that changes something. */
export const checkChange: Stage = (ctx) =>
  ctx.members.size === 0 ? null : firstRefusal(ctx, [migrateSeal, checkVersions, checkPlugins]);

/** Why the convergence would reject this stack; null if it would not. The desired machines need not exist yet. */
export function stackRefusal(ctx: PlanContext): PlanProblem | null {
  return problemOf(firstRefusal(ctx, [checkSites, checkRequest, checkChange]) ?? migrationObstacle(ctx));
}

/** Why the nodes' data and the keys in custody do not belong together. Needs the agents' own reports. */
export function custodyRefusal(ctx: PlanContext): PlanProblem | null {
  return problemOf(firstRefusal(ctx, [checkConsistency, initialize]));
}

function firstRefusal(ctx: PlanContext, stages: readonly Stage[]): Decision | null {
  return stages.map((stage) => stage(ctx)).find((decision) => decision?.kind === 'refused') ?? null;
}

function problemOf(decision: Decision | null): PlanProblem | null {
  return decision && 'problem' in decision ? decision.problem : null;
}
