// Decides when a person is told of a problem: once when it has lasted, and once when it is seen to have ended.
import * as z from 'zod';
import { type Problem, problem } from '../../schema/index.js';

/** A problem that one check found. */
export interface Finding extends Problem {
  /**
   * How long it has to last, in milliseconds: until then it may pass, or be repaired. Null while something else explains
   * it: then it is not announced, and does not end.
   */
  readonly graceMs: number | null;
}

/** The result of one check. A check that was not made has none, so it neither begins nor ends a problem. */
export type Check = {
  readonly name: string;
  /** When its observation began, in milliseconds since the epoch. */
  readonly at: number;
} & (
  | { readonly verdict: 'good' }
  /** `findings` are all its problems. */
  | { readonly verdict: 'bad'; readonly findings: readonly Finding[] }
  /** `findings` say why it could not tell. They become problems like any other. */
  | { readonly verdict: 'unknown'; readonly findings: readonly Finding[] }
);

/** Checks whose findings are one incident. It keeps the code of its announcement while its symptoms change. */
export const INCIDENTS: readonly string[] = ['outage', 'nodes'];

export const openProblem = problem.extend({ check: z.string(), since: z.iso.datetime(), announced: z.boolean() });
export type OpenProblem = z.infer<typeof openProblem>;

export const problemEvent = problem.extend({
  event: z.enum(['problem', 'resolved']),
  since: z.iso.datetime(),
  time: z.iso.datetime(),
});
export type ProblemEvent = z.infer<typeof problemEvent>;

interface Tracked {
  readonly open: OpenProblem[];
  readonly events: ProblemEvent[];
  /** When the next of these findings has lasted long enough, in milliseconds since the epoch; infinite if none waits. */
  readonly dueAt: number;
}

/** A check that could observe: good without findings, else bad. */
export function checkOf(name: string, at: number, findings: readonly Finding[]): Check {
  return findings.length === 0 ? { name, at, verdict: 'good' } : { name, at, verdict: 'bad', findings };
}

export function findingsOf(check: Check): readonly Finding[] {
  return check.verdict === 'good' ? [] : check.findings;
}

/** What identifies a problem. Its message does not, because that contains ages and sizes. */
export function keyOf({ check, code }: Pick<OpenProblem, 'check' | 'code'>): string {
  return INCIDENTS.includes(check) ? check : `${check} ${code}`;
}

/** Compares the results of checks with the open problems. */
export function track(before: readonly OpenProblem[], checks: readonly Check[], now: number): Tracked {
  const time = new Date(now).toISOString();
  const open = new Map(before.map((one) => [keyOf(one), one]));
  const events: ProblemEvent[] = [];
  const post = (event: ProblemEvent['event'], { code, message, fix, since }: OpenProblem) =>
    events.push({ event, code, message, fix, since, time });
  let dueAt = Number.POSITIVE_INFINITY;
  for (const check of checks) {
    const found = mergedFindings(check);
    for (const [key, known] of open) {
      if (known.check !== check.name || found.has(key) || check.verdict === 'unknown') continue;
      open.delete(key);
      if (known.announced) post('resolved', known);
    }
    for (const [key, { graceMs, ...finding }] of found) {
      const known = open.get(key);
      if (known?.announced) continue;
      open.delete(key);
      if (graceMs === null) continue;
      // A time in the future, from a clock that was wrong, must not delay the announcement.
      const since = Math.min(check.at, known ? Date.parse(known.since) : check.at);
      const announced = now >= since + graceMs;
      const next = { ...finding, check: check.name, since: new Date(since).toISOString(), announced };
      open.set(key, next);
      if (announced) post('problem', next);
      else dueAt = Math.min(dueAt, since + graceMs);
    }
  }
  return { open: [...open.values()], events, dueAt };
}

/** One finding for each key: the first, with the messages of all. */
function mergedFindings(check: Check): Map<string, Finding> {
  const merged = new Map<string, Finding>();
  for (const finding of findingsOf(check)) {
    const key = keyOf({ check: check.name, code: finding.code });
    const first = merged.get(key);
    merged.set(key, first ? { ...first, message: `${first.message}; ${finding.message}` } : finding);
  }
  return merged;
}
