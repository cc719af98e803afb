import { kindOf } from '../changes/resource-change.js';
import type { Masker } from '../mask/masker.js';
import type { Action, Check, Finding, QuorumVerdict, Severity } from '../model.js';
import type { PlanDocument } from '../plan/format.js';
import { judgeEdits } from '../stack/edits.js';
import { CATALOGUE } from './catalogue.js';
import { destroyedFindings, preventDestroyFindings } from './destruction/destroyed.js';
import { safetyNetFindings } from './destruction/safety-nets.js';
import { switchedOffFindings } from './destruction/switched-off.js';
import { type Draft, findingOf } from './draft.js';
import { type Offline, offlineFindings } from './offline.js';
import { quorumContext } from './quorum/context.js';
import { judgeQuorum } from './quorum/verdict.js';
import { securityFindings } from './security/index.js';
import { recoveryRecordFindings } from './security/recovery-records.js';
import { setUpFindings } from './security/set-up.js';
import type { Surroundings } from './security/surroundings.js';
import {
  actionFindings,
  checkFindings,
  optionFindings,
  type SoundnessEvidence,
  soundnessFindings,
} from './soundness.js';
import { unjudgedFindings } from './unjudged.js';
import { vaultFindings } from './vault/index.js';

/** Everything that the verdicts look at. */
export interface Evidence extends SoundnessEvidence {
  readonly around: Surroundings;
  readonly checks: readonly Check[];
  readonly actions: readonly Action[];
  readonly configurations: { readonly before: unknown; readonly after: unknown } | undefined;
  readonly offline?: Offline | undefined;
}

export const WEIGHT: Readonly<Record<Severity, number>> = { blocked: 0, unclear: 1, approval: 2, note: 3 };

const CODES = Object.keys(CATALOGUE);

/** Place in the catalog, which lists the gravest first. */
function gravityOf({ code }: Finding): number {
  return CODES.indexOf(code);
}

/** True for a plan that deletes everything, up to the image that every Quorate stack has. */
function destroysStack({ resource_changes: all, complete }: PlanDocument): boolean {
  const managed = (all ?? []).filter(({ mode }) => mode !== 'data');
  const isWhole = complete !== false && managed.some(({ type }) => type === 'quorate_image');
  return isWhole && managed.every((raw) => kindOf(raw) === 'delete');
}

/** All verdicts on a plan, most severe first. */
export function judge(evidence: Evidence, masker: Masker): { findings: Finding[]; quorum: QuorumVerdict[] } {
  const { plan, items, around, fleets, configurations } = evidence;
  const isDestroy = destroysStack(plan);
  const quorum = fleets.map((fleet) => judgeQuorum(quorumContext(fleet, plan.errored === true, isDestroy), masker));
  const drafts: Draft[] = [
    ...soundnessFindings(evidence),
    ...(evidence.offline ? offlineFindings(evidence.offline, items, masker) : []),
    ...quorum.flatMap(({ findings }) => findings),
    ...destroyedFindings(items, fleets, isDestroy, masker),
    ...safetyNetFindings(items, around, masker),
    ...vaultFindings(items, around, masker),
    ...switchedOffFindings(items),
    ...(configurations === undefined
      ? []
      : preventDestroyFindings(configurations.before, configurations.after, masker)),
    ...securityFindings(plan, items, around, masker),
    ...checkFindings(evidence.checks),
    ...actionFindings(evidence.actions),
    ...optionFindings(plan, masker),
    ...setUpFindings(plan, masker),
    ...recoveryRecordFindings(plan, masker),
    ...unjudgedFindings(items, masker),
  ];
  const edits = fleets.map((fleet) => judgeEdits(plan, fleet, drafts, masker));
  const findings = [...edits.flatMap((one) => one.findings), ...drafts].map(findingOf);
  // Sorting is stable: within one code the order of the rules stays.
  findings.sort((a, b) => WEIGHT[a.severity] - WEIGHT[b.severity] || gravityOf(a) - gravityOf(b));
  return {
    findings,
    quorum: quorum.map(({ verdict }, at) => ({ ...verdict, stack_changes: edits[at]?.changes ?? [] })),
  };
}
