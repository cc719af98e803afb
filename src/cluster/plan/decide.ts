import type { EngineCapabilities } from '../../engine/index.js';
import { describeStep } from '../../schema/index.js';
import { type Desired, isMutating, type Observed } from '../model/index.js';
import { type PlanContext, planContextOf } from './context.js';
import { type Decision, held, type Stage } from './decision.js';
import { checkChange } from './refusal.js';
import { admit } from './stages/admit.js';
import { awaitAudit } from './stages/audit.js';
import { initialize, standBy } from './stages/bootstrap.js';
import { complete } from './stages/complete.js';
import { convergeConfiguration } from './stages/configuration.js';
import { confirmRemovals } from './stages/confirm.js';
import { checkConsistency } from './stages/consistency.js';
import { checkKeys, confirmKeys } from './stages/custody.js';
import { holdJoiners, renewHold } from './stages/hold.js';
import { runHook } from './stages/hook.js';
import { recordIntent } from './stages/intent.js';
import { join, prepareOutsiders } from './stages/join.js';
import { moveLeadership } from './stages/leadership.js';
import { migrateSeal } from './stages/migrate-seal.js';
import { checkSites, wipeStale } from './stages/non-voters.js';
import { openJoined } from './stages/open-joined.js';
import { endOutage } from './stages/outage.js';
import { giveSealKey, rotateSealKey } from './stages/peer-seal.js';
import { checkPlugins } from './stages/plugins.js';
import { promote } from './stages/promote.js';
import { remove } from './stages/remove.js';
import { removeDead } from './stages/remove-dead.js';
import { checkRequest } from './stages/request.js';
import { forgetNewerVersion, putSnapshotBack } from './stages/restore-older.js';
import { checkUnknown, withdraw } from './stages/retire.js';
import { reviveMembers } from './stages/revive.js';
import { checkWayBack, judgeNewcomers } from './stages/roll-back.js';
import { secure } from './stages/secure.js';
import { keepSettings } from './stages/settings.js';
import { relaxAutopilot, reportRollback, settle } from './stages/settle.js';
import { takeSnapshot } from './stages/snapshot.js';
import { dropSuperseded } from './stages/superseded.js';
import { sweepOrphans } from './stages/sweep.js';
import { buildTrust } from './stages/trust.js';
import { checkVersions, tryVersion } from './stages/versions.js';

/** Asked in this order: the first stage that returns a decision decides. */
export const STAGES: readonly Stage[] = [
  checkSites,
  checkRequest,
  checkChange,
  wipeStale,
  checkConsistency,
  giveSealKey,
  standBy,
  initialize,
  checkKeys,
  endOutage,
  awaitAudit,
  confirmKeys,
  keepSettings,
  secure,
  relaxAutopilot,
  checkWayBack,
  judgeNewcomers,
  reviveMembers,
  migrateSeal,
  checkVersions,
  checkPlugins,
  takeSnapshot,
  tryVersion,
  dropSuperseded,
  prepareOutsiders,
  removeDead,
  holdJoiners,
  recordIntent,
  join,
  renewHold,
  openJoined,
  buildTrust,
  admit,
  runHook,
  promote,
  complete,
  confirmRemovals,
  checkUnknown,
  withdraw,
  remove,
  moveLeadership,
  putSnapshotBack,
  forgetNewerVersion,
  convergeConfiguration,
  sweepOrphans,
  rotateSealKey,
  settle,
  reportRollback,
];

/**
 * Decides what to do now, which is the head of the plan, without looking further ahead.
 *
 * @param stages tests replace {@link STAGES} to show that a broken stage is noticed
 */
export function decide(
  desired: Desired,
  observed: Observed,
  capabilities: EngineCapabilities,
  now: number,
  stages: readonly Stage[] = STAGES,
): Decision {
  const ctx = planContextOf(desired, observed, capabilities, now);
  return permit(ctx, choose(ctx, stages));
}

function choose(ctx: PlanContext, stages: readonly Stage[]): Decision {
  for (const stage of stages) {
    const decision = stage(ctx);
    if (decision !== null) return decision;
  }
  return { kind: 'nothing' };
}

/** A pause forbids changes, not observing: a cluster that needs no change still counts as converged. */
function permit(ctx: PlanContext, decision: Decision): Decision {
  if (decision.kind !== 'steps' || !isMutating(decision.steps[0].step)) return decision;
  const { observed, desired } = ctx;
  const { paused } = observed;
  if (paused === null) return decision;
  return held(
    'QRT-PAUSED',
    `${paused.by} paused ${desired.environment} at ${paused.since}; the next step would be: ${describeStep(decision.steps[0].step)}, because ${decision.steps[0].reason}.`,
    `Continue with: quorate resume ${desired.environment}, then deploy again.`,
  );
}
