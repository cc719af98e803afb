import { UNKNOWN_OPTIONS } from '../../schema/resources/index.js';
import type { Reviewed } from '../changes/resource-change.js';
import type { Fleet } from '../fleet/index.js';
import type { Masker } from '../mask/masker.js';
import { say } from '../mask/safe-text.js';
import type { Action, Check, DeferredChange } from '../model.js';
import type { PlanDocument } from '../plan/format.js';
import type { Draft } from './draft.js';

/** What shows whether a plan can be judged at all. */
export interface SoundnessEvidence {
  readonly plan: PlanDocument;
  readonly items: readonly Reviewed[];
  readonly fleets: readonly Fleet[];
  readonly deferred: readonly DeferredChange[];
  readonly refreshed: boolean | undefined;
}

const ACTIONS = new Set(['no-op', 'create', 'read', 'update', 'delete', 'forget']);

/** Findings for a plan that is incomplete or out of date. With one of them, no other verdict may be green. */
export function soundnessFindings({ plan, items, fleets, deferred, refreshed }: SoundnessEvidence): Draft[] {
  const drafts: Draft[] = [];
  if (plan.errored === true) {
    drafts.push({
      code: 'QRV-PLAN-ERRORED',
      title: say`planning failed, so this plan is incomplete`,
      fix: say`Read the errors of the plan, fix them, and plan again.`,
    });
  }
  if (deferred.length > 0 || (plan.complete === false && plan.errored !== true)) {
    drafts.push({
      code: 'QRV-PLAN-INCOMPLETE',
      title: say`the plan leaves something out`,
      detail:
        deferred.length > 0
          ? say`${deferred.length} changes are deferred to a later plan`
          : say`it was made with -target, or parts of it are deferred`,
      fix: say`Plan without -target; after the apply, plan and review again.`,
    });
  }
  for (const { raw, change } of items) {
    if (raw.change.actions.every((action) => ACTIONS.has(action))) continue;
    drafts.push({
      code: 'QRV-PLAN-UNKNOWN-ACTION',
      address: change.address,
      title: say`cannot tell what happens to it: its action is unknown, and may destroy it`,
      fix: say`Read the output of \`terraform show\`, and update Quorate.`,
    });
  }
  if (plan.format_version.startsWith('0.')) {
    const marked = (plan.resource_changes ?? []).some(({ change }) => change.after_sensitive !== undefined);
    drafts.push({
      code: 'QRV-PLAN-OLD',
      title: say`the plan is of an old format, which says less`,
      detail: say`${marked ? say`` : say`which values are sensitive, `}why something is replaced, failed checks, and whether planning failed are not in it`,
      fix: say`Plan with Terraform 1.1 or later.`,
    });
  }
  const stale = fleets.some(({ clusters }) => clusters.some((cluster) => cluster.stale));
  if (stale || refreshed === false) {
    drafts.push({
      code: 'QRV-PLAN-STALE',
      title: say`the state was not refreshed before planning`,
      ...(stale
        ? { detail: say`the prior state still holds the membership plan of the last apply, which refreshing clears` }
        : {}),
      fix: say`Plan again without -refresh=false.`,
    });
  }
  return drafts;
}

/** Options that synthesis did not know: the plan lacks what they were meant to do. */
export function optionFindings({ variables }: PlanDocument, masker: Masker): Draft[] {
  const messages = [variables?.[UNKNOWN_OPTIONS]?.value].flat().filter((one) => typeof one === 'string');
  return messages.map((message) => ({
    code: 'QRV-OPTION-UNKNOWN',
    title: masker.text(message),
    fix: say`The option is ignored. Correct its name in the stack, or remove it.`,
  }));
}

/** Checks that do not hold. */
export function checkFindings(checks: readonly Check[]): Draft[] {
  return checks
    .filter(({ status }) => status === 'fail' || status === 'error')
    .map(({ address, status, problems }) => ({
      code: 'QRV-CHECK-FAILED',
      address,
      title: status === 'fail' ? say`a check does not hold` : say`a check could not be evaluated`,
      ...(problems[0] === undefined ? {} : { detail: problems[0] }),
    }));
}

/** Actions run code of a provider: what they do is not in the plan. */
export function actionFindings(actions: readonly Action[]): Draft[] {
  return actions.map(({ address, type, trigger }) => ({
    code: 'QRV-ACTION-RUN',
    address,
    title: say`the apply runs ${type}${trigger === null ? say`` : say` after ${trigger}`}`,
    detail: say`what an action does is not part of the plan`,
  }));
}
