import { type SafeText, say } from '../mask/safe-text.js';
import { type Decision, EXIT_CODES, type Finding, type Review } from '../model.js';
import { withSubject } from '../verdict/headline.js';

/**
 * The review reduced to whether security gets weaker.
 *
 * Findings that block the plan or make it impossible to judge stay: a filter must never turn red into green.
 */
export function securityOnly(review: Review): Review {
  const findings = review.findings.filter(
    ({ area, severity }) => area === 'security' || severity === 'blocked' || severity === 'unclear',
  );
  const decision = decisionOf(findings, review.decision);
  const about = new Set(findings.map(({ address }) => address));
  const weaker = findings.filter(
    ({ area, severity, acknowledged }) => area === 'security' && severity !== 'note' && acknowledged === null,
  );
  return {
    ...review,
    findings,
    decision,
    exit_code: EXIT_CODES[decision],
    // A failed plan is too incomplete to show that security is no weaker.
    headline: review.plan.errored ? review.headline : headlineOf(decision, findings, weaker),
    changes: review.changes.filter(({ address }) => about.has(address)),
    drift: [],
    outputs: [],
    deferred: [],
    actions: [],
    checks: [],
  };
}

function decisionOf(findings: readonly Finding[], whole: Decision): Decision {
  if (whole === 'blocked' || whole === 'unclear') return whole;
  const open = findings.some(({ severity, acknowledged }) => acknowledged === null && severity !== 'note');
  return open || findings.some(({ severity }) => severity === 'blocked') ? 'approval' : 'nothing';
}

/** The reason for a red review comes first, even if it has nothing to do with security. */
function headlineOf(decision: Decision, findings: readonly Finding[], weaker: readonly Finding[]): SafeText {
  const [first] = weaker;
  const security =
    first === undefined ? say`no weaker security` : say`security: ${withSubject(first)} (${weaker.length} in all)`;
  const reason = findings.find(({ severity, acknowledged }) => severity === decision && acknowledged === null);
  return reason === undefined || reason.area === 'security' ? security : say`${withSubject(reason)} · ${security}`;
}
