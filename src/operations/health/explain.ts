// Puts causes before their symptoms. Pure.
import type { CheckResult } from './check.js';
import { CLUSTER, isError, isProblem, type Problem, SEVERITIES } from './finding.js';

export const UNCHECKED = 'QRT-UNCHECKED';

/** A problem as every view gets it. */
export interface ReportedProblem extends Omit<Problem, 'explains' | 'explainedBy' | 'disproves'> {
  readonly check: string;
  readonly code: string;
  /** The code of the problem that explains it. It then has that problem's fix. */
  readonly explained_by?: string;
}

type Found = Problem & Pick<ReportedProblem, 'check' | 'code'>;

/** The problems of all checks: causes first, then by severity, then in the order of the checks. */
export function problemsOf(results: readonly CheckResult[]): ReportedProblem[] {
  const found: Found[] = [];
  for (const { name, findings } of results) {
    const hasError = found.some(isError);
    const problems = findings.filter(isProblem).filter(({ explainedBy }) => explainedBy !== 'any' || !hasError);
    found.push(...problems.map((problem) => ({ code: name, ...problem, check: name })));
  }
  // Whatever else is wrong explains why a check has no result.
  if (!found.some(isError)) found.push(...results.flatMap(overdue));
  const ranked = found.filter((problem) => !isDisproved(problem, found)).toSorted((a, b) => rankOf(a) - rankOf(b));
  const causes = directCauses(ranked);
  const reported = ranked.map((problem) => withCause(problem, rootCause(problem, causes)));
  return [...reported.filter((one) => !one.explained_by), ...reported.filter((one) => one.explained_by)];
}

function overdue({ name, findings }: CheckResult): Found[] {
  return findings.flatMap((finding) => {
    if (finding.severity !== 'unknown' || finding.fix === undefined) return [];
    return { ...finding, fix: finding.fix, check: name, code: UNCHECKED, severity: 'error', subject: CLUSTER };
  });
}

function isDisproved(problem: Found, all: readonly Found[]): boolean {
  const others = all.filter((other) => other !== problem);
  return others.some(({ disproves }) => (disproves === 'all' ? isError(problem) : disproves?.includes(problem.code)));
}

function rankOf({ explains, severity }: Found): number {
  if (explains === 'all') return -2;
  return explains ? -1 : SEVERITIES.indexOf(severity);
}

function withCause(problem: Found, cause: Found): ReportedProblem {
  const { explains, explainedBy, disproves, ...reported } = problem;
  return cause === problem ? reported : { ...reported, fix: cause.fix, explained_by: cause.code };
}

/** By symptom. Of problems that name each other, one is left without a cause. */
function directCauses(ranked: readonly Found[]): Map<Found, Found> {
  const causes = new Map<Found, Found>();
  for (const symptom of ranked.toReversed()) {
    const cause = ranked.find((other) => isCauseOf(other, symptom) && rootCause(other, causes) !== symptom);
    if (cause) causes.set(symptom, cause);
  }
  return causes;
}

function rootCause(problem: Found, causes: ReadonlyMap<Found, Found>): Found {
  const cause = causes.get(problem);
  return cause ? rootCause(cause, causes) : problem;
}

function isCauseOf(cause: Found, symptom: Found): boolean {
  if (symptom.explains === 'all') return false;
  if (cause.explains === 'all') return isError(symptom);
  const areOfNodes = cause.subject.kind === 'node' && symptom.subject.kind === 'node';
  if (areOfNodes && !symptom.subject.ids.some((id) => cause.subject.ids.includes(id))) return false;
  if (cause.explains?.includes(symptom.code)) return true;
  return symptom.explainedBy !== 'any' && symptom.explainedBy?.includes(cause.code) === true;
}
