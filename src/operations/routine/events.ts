// Decides when a person is told of a problem: once when it has lasted, and once when it is seen to have ended.
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { problem } from '../../schema/index.js';
import { SEVERITIES, subject } from '../health/finding.js';

/** What is posted of the problems that share a code, or of one incident. */
const posted = problem.extend({ severity: z.enum(SEVERITIES), subjects: z.array(subject) });

export interface TimedProblem extends z.infer<typeof posted> {
  /**
   * How long it has to last, in milliseconds: until then it may pass, or be repaired. Null while something else explains
   * it: then it is not announced, and does not end.
   */
  readonly graceMs: number | null;
}

/** What one round has shown of a topic, such as `outage`. A topic without a result neither begins nor ends a problem. */
export interface Topic {
  readonly name: string;
  /** When its observation began, in milliseconds since the epoch. */
  readonly at: number;
  readonly verdict: 'good' | 'bad' | 'unknown';
  /** All its problems. If it is unknown, they say why, and are posted like any other. */
  readonly problems: readonly TimedProblem[];
}

/** Topics whose problems are one incident. It keeps the code of its announcement while its symptoms change. */
export const INCIDENTS: readonly string[] = ['outage', 'nodes'];

/** `check` is its topic. */
export const openProblem = posted.extend({ check: z.string(), since: z.iso.datetime(), announced: z.boolean() });
export type OpenProblem = z.infer<typeof openProblem>;

export const problemEvent = posted.extend({
  event: z.enum(['problem', 'resolved']),
  since: z.iso.datetime(),
  time: z.iso.datetime(),
});
export type ProblemEvent = z.infer<typeof problemEvent>;

interface Tracked {
  readonly open: OpenProblem[];
  readonly events: ProblemEvent[];
  /** When the next of these problems has lasted long enough, in milliseconds since the epoch; infinite if none waits. */
  readonly dueAt: number;
}

/** A topic that could be observed: good without problems, else bad. */
export function topicOf(name: string, at: number, problems: readonly TimedProblem[]): Topic {
  return { name, at, verdict: problems.length === 0 ? 'good' : 'bad', problems };
}

/** What identifies a problem. Its message does not, because that contains ages and sizes. */
export function keyOf({ check, code }: Pick<OpenProblem, 'check' | 'code'>): string {
  return INCIDENTS.includes(check) ? check : `${check} ${code}`;
}

/** Compares the topics with the open problems. */
export function track(before: readonly OpenProblem[], topics: readonly Topic[], now: number): Tracked {
  const time = new Date(now).toISOString();
  const open = new Map(before.map((one) => [keyOf(one), one]));
  const events: ProblemEvent[] = [];
  const post = (event: ProblemEvent['event'], { check, announced, ...shown }: OpenProblem) =>
    events.push({ event, ...shown, time });
  let dueAt = Number.POSITIVE_INFINITY;
  for (const topic of topics) {
    const found = mergedProblems(topic);
    for (const [key, known] of open) {
      if (known.check !== topic.name || found.has(key) || topic.verdict === 'unknown') continue;
      open.delete(key);
      if (known.announced) post('resolved', known);
    }
    for (const [key, { graceMs, ...current }] of found) {
      const known = open.get(key);
      if (known?.announced) continue;
      open.delete(key);
      if (graceMs === null) continue;
      // A time in the future, from a clock that was wrong, must not delay the announcement.
      const since = Math.min(topic.at, known ? Date.parse(known.since) : topic.at);
      const announced = now >= since + graceMs;
      const next = { ...current, check: topic.name, since: new Date(since).toISOString(), announced };
      open.set(key, next);
      if (announced) post('problem', next);
      else dueAt = Math.min(dueAt, since + graceMs);
    }
  }
  return { open: [...open.values()], events, dueAt };
}

/** One problem for each key: the first, with the messages and subjects of all. */
function mergedProblems({ name, problems }: Topic): Map<string, TimedProblem> {
  const merged = new Map<string, TimedProblem>();
  for (const next of problems) {
    const key = keyOf({ check: name, code: next.code });
    const first = merged.get(key);
    merged.set(key, first ? merge(first, next) : next);
  }
  return merged;
}

function merge(first: TimedProblem, next: TimedProblem): TimedProblem {
  const added = next.subjects.filter((one) => !first.subjects.some((known) => isDeepStrictEqual(known, one)));
  return { ...first, message: `${first.message}; ${next.message}`, subjects: [...first.subjects, ...added] };
}
