// Decides when a person is told of a problem: once when it has lasted, and once when it ends.
import * as z from 'zod';
import { type Problem, problem } from '../../schema/index.js';

/** A problem that one check found. */
export interface Sighting extends Problem {
  /** How long it has to last, in milliseconds: until then it may pass, or be repaired. */
  readonly graceMs: number;
}

export const openProblem = problem.extend({ since: z.iso.datetime(), announced: z.boolean() });
type OpenProblem = z.infer<typeof openProblem>;

export const problemEvent = problem.extend({
  event: z.enum(['problem', 'resolved']),
  since: z.iso.datetime(),
  time: z.iso.datetime(),
});
export type ProblemEvent = z.infer<typeof problemEvent>;

/**
 * Compares a check with the open problems. A problem is identified by its code, because messages contain ages and sizes.
 *
 * @param isComplete false if the check could not see everything: then no announced problem ends
 */
export function track(
  before: readonly OpenProblem[],
  sightings: readonly Sighting[],
  isComplete: boolean,
  now: number,
): { readonly open: OpenProblem[]; readonly events: ProblemEvent[] } {
  const time = new Date(now).toISOString();
  const open: OpenProblem[] = [];
  const events: ProblemEvent[] = [];
  for (const { code, fix, graceMs } of new Map(sightings.map((one) => [one.code, one])).values()) {
    const message = sightings.flatMap((one) => (one.code === code ? one.message : [])).join('; ');
    const { since = time, announced = false } = before.find((one) => one.code === code) ?? {};
    const isDue = !announced && now - Date.parse(since) >= graceMs;
    if (isDue) events.push({ event: 'problem', code, message, fix, since, time });
    open.push({ code, message, fix, since, announced: announced || isDue });
  }
  for (const { announced, ...gone } of before) {
    if (!announced || open.some(({ code }) => code === gone.code)) continue;
    if (isComplete) events.push({ event: 'resolved', ...gone, time });
    else open.push({ ...gone, announced });
  }
  return { open, events };
}
