// Puts causes before their symptoms. Pure.
import type { CheckResult } from './check.js';
import { CLUSTER, isError, isProblem, type Problem, SEVERITIES } from './finding.js';

export const UNCHECKED = 'QRT-UNCHECKED';

/** A problem as every view gets it, and as `quorate status --json` prints it. */
export interface ReportedProblem extends Omit<Problem, 'explains' | 'explainedBy'> {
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
  const ranked = found.toSorted((a, b) => rankOf(a) - rankOf(b));
  const reported = ranked.map((problem) => withCause(problem, ranked));
  return [...reported.filter((one) => !one.explained_by), ...reported.filter((one) => one.explained_by)];
}

function overdue({ name, findings }: CheckResult): Found[] {
  return findings.flatMap((finding) => {
    if (finding.severity !== 'unknown' || finding.fix === undefined) return [];
    return { ...finding, fix: finding.fix, check: name, code: UNCHECKED, severity: 'error', subject: CLUSTER };
  });
}

function rankOf({ explains, severity }: Found): number {
  if (explains === 'all') return -2;
  return explains ? -1 : SEVERITIES.indexOf(severity);
}

function withCause(problem: Found, all: readonly Found[]): ReportedProblem {
  const { explains: _, explainedBy: __, ...reported } = problem;
  const cause = rootCause(problem, all);
  return cause === problem ? reported : { ...reported, fix: cause.fix, explained_by: cause.code };
}

/** Each step takes a problem out, so that two that name each other end the search. */
function rootCause(problem: Found, all: readonly Found[]): Found {
  const others = all.filter((other) => other !== problem);
  const cause = others.find((other) => isCauseOf(other, problem));
  return cause ? rootCause(cause, others) : problem;
}

function isCauseOf(cause: Found, symptom: Found): boolean {
  if (symptom.explains === 'all') return false;
  if (cause.explains === 'all') return isError(symptom);
  const areOfNodes = cause.subject.kind === 'node' && symptom.subject.kind === 'node';
  if (areOfNodes && !symptom.subject.ids.some((id) => cause.subject.ids.includes(id))) return false;
  if (cause.explains?.includes(symptom.code)) return true;
  return symptom.explainedBy !== 'any' && symptom.explainedBy?.includes(cause.code) === true;
}
