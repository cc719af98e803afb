import { listed } from '../mask/safe-text.js';
import type { Approval, Finding, Review } from '../model.js';
import { withSubject } from '../verdict/headline.js';
import { canonicalChanges, fingerprintOf, type PlanEffects } from './canonical.js';
import { excessOver, nameOf } from './offline.js';

/**
 * Why an approval does not allow this plan to be applied, as lines for people; null when it does.
 *
 * It is not enough that the plan does the same as the approved one: it must have no new findings either.
 *
 * @param configuration digest of the planned stack, which an offline review needs
 */
export function refusalOf(approved: Review, planned: Review, configuration?: string): string[] | null {
  if (planned.plan.errored) return ['planning failed; a plan that is incomplete is never applied'];
  if (planned.decision === 'blocked') return [`the plan is blocked: ${planned.headline}`];
  const outdated = whyAgain(approved, planned);
  if (outdated !== null) return [outdated, 'review the plan again, and have that review approved'];
  const difference = isOffline(approved)
    ? offlineDifference(approved, planned, configuration)
    : exactDifference(approved, planned);
  if (difference !== null) return difference;
  const worse = newFindings(approved, planned);
  if (worse.length === 0) return null;
  return [
    'the plan does what was approved, but it was not known then that',
    ...worse.map((finding) => `    ${finding.code} ${withSubject(finding)}`),
  ];
}

function isOffline({ approval }: Review): boolean {
  return Boolean(approval?.configuration);
}

function exactDifference(approved: Review, planned: Review): string[] | null {
  if (isApproved(approved, planned)) return null;
  const lines = sections(comparePlans(approved, planned)).flatMap(([title, keys]) => [
    `  ${title}:`,
    ...keys.map((key) => `    ${key}`),
  ]);
  return ['the plan is not the one that was approved', ...lines];
}

function offlineDifference(approved: Review, planned: Review, configuration: string | undefined): string[] | null {
  if (fingerprintOf(canonicalChanges(approved), approved.approval) !== approved.fingerprint)
    return ['the fingerprint of the approved file does not belong to its changes'];
  if (approved.decision === 'blocked' || approved.plan.errored)
    return [`the review approves nothing: ${approved.headline}`];
  const excess = excessOver(approved, planned).map((line) => `    ${line}`);
  if (approved.approval?.configuration !== configuration)
    return ['the stack, a variable or a file that it reads has changed since its review', ...excess];
  if (excess.length === 0) return null;
  const assumption = `the review assumed that ${approved.plan.base} is deployed and healthy`;
  return [`${assumption}, but the plan does more, because of drift, other variables or undeployed commits:`, ...excess];
}

/** Why an approval cannot be compared with this plan at all; null when it can. */
function whyAgain(approved: Review, planned: Review): string | null {
  const [before, now] = [approved.approval, planned.approval];
  if (before === null || now === null) return 'a review holds nothing that an approval could be compared with';
  if (before.rules !== now.rules) {
    return `the approval was given under version ${before.rules} of the rules, and this is version ${now.rules}`;
  }
  // An offline review's digest covers the masked values that it knew.
  if (now.masked.length === 0 || isOffline(approved)) return null;
  const things = listed(now.masked.map(({ what }) => what));
  if (now.key === null)
    return `without the approval key nobody can tell whether masked values are the approved ones: ${things}`;
  if (before.key === null)
    return `the approved review was made without the approval key, so it does not cover masked values: ${things}`;
  return before.key === now.key ? null : 'the approved review was made with another approval key than this one';
}

function sections({ added, missing, changed, masked }: PlanDifference): [string, readonly string[]][] {
  const all: [string, readonly string[]][] = [
    ['planned now and not approved', added],
    ['approved and no longer planned', missing],
    ['planned differently', changed],
    ['planned with another value, which is masked', masked],
  ];
  const filled = all.filter(([, keys]) => keys.length > 0);
  return filled.length > 0 ? filled : [['the approved file', ['its fingerprint does not belong to its changes']]];
}

/** Findings that nobody has decided on: open, more than a note, and not in the approved review in any state. */
function newFindings(approved: Review, planned: Review): Finding[] {
  const key = (finding: Finding) =>
    JSON.stringify([finding.code, isOffline(approved) ? nameOf(finding) : finding.address]);
  const known = new Set(approved.findings.map(key));
  return planned.findings.filter(
    (finding) => finding.severity !== 'note' && finding.acknowledged === null && !known.has(key(finding)),
  );
}

/** How two reviewed plans differ in what they would do. */
interface PlanDifference {
  /** In the new plan only. */
  readonly added: readonly string[];
  /** In the approved plan only. */
  readonly missing: readonly string[];
  /** In both plans, with different changes. */
  readonly changed: readonly string[];
  /** In both plans, with different masked values. */
  readonly masked: readonly string[];
}

type Compared = PlanEffects & { readonly approval?: Approval | null };

/** Compares what was approved with what would be applied; empty lists when they do the same. */
export function comparePlans(approved: Compared, planned: Compared): PlanDifference {
  const before = bodies(approved);
  const after = bodies(planned);
  const changed = [...after.keys()].filter((key) => before.has(key) && before.get(key) !== after.get(key));
  const digests = new Map(approved.approval?.masked.map(({ what, digest }) => [what, digest]));
  const masked = (planned.approval?.masked ?? []).filter(({ what, digest }) => digests.get(what) !== digest);
  return {
    added: [...after.keys()].filter((key) => !before.has(key)),
    missing: [...before.keys()].filter((key) => !after.has(key)),
    changed,
    masked: masked.map(({ what }) => what).filter((what) => before.has(what) && !changed.includes(what)),
  };
}

/**
 * True when the apply would do exactly what was approved.
 *
 * Computes the fingerprint of the approved file again, to notice when its changes were edited afterwards.
 */
export function isApproved(approved: Review, planned: Review): boolean {
  const own = fingerprintOf(canonicalChanges(approved), approved.approval);
  return approved.environment === planned.environment && own === approved.fingerprint && own === planned.fingerprint;
}

function bodies(review: PlanEffects): Map<string, string> {
  return new Map(canonicalChanges(review).map(({ key, body }) => [key, body()]));
}
