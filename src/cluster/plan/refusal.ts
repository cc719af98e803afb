// The planner's refusals on their own, so that they can be checked before anything is changed.
import type { PlanProblem } from '../model/index.js';
import type { Decision, Stage } from './decision.js';
import type { Situation } from './situation.js';
import { initialize } from './stages/bootstrap.js';
import { checkConsistency } from './stages/consistency.js';
import { checkPlaces } from './stages/followers.js';
import { migrateSeal, migrationObstacle } from './stages/migrate-seal.js';
import { checkPlugins } from './stages/plugins.js';
import { checkRequest } from './stages/request.js';
import { checkVersions } from './stages/versions.js';

/** Refuses a seal, version or image that a later stage would refuse, ahead of every stage that changes something. */
export const checkChange: Stage = (situation) =>
  situation.members.size === 0 ? null : firstRefusal(situation, [migrateSeal, checkVersions, checkPlugins]);

/** Why the convergence would reject this stack; null if it would not. The desired machines need not exist yet. */
export function stackRefusal(situation: Situation): PlanProblem | null {
  return problemOf(firstRefusal(situation, [checkPlaces, checkRequest, checkChange]) ?? migrationObstacle(situation));
}

/** Why the nodes' data and the keys in custody do not belong together. Needs the agents' own reports. */
export function custodyRefusal(situation: Situation): PlanProblem | null {
  return problemOf(firstRefusal(situation, [checkConsistency, initialize]));
}

function firstRefusal(situation: Situation, stages: readonly Stage[]): Decision | null {
  return stages.map((stage) => stage(situation)).find((decision) => decision?.kind === 'refused') ?? null;
}

function problemOf(decision: Decision | null): PlanProblem | null {
  return decision && 'problem' in decision ? decision.problem : null;
}
