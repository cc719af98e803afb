import * as z from 'zod';

/**
 * One numbered write of a canary. `proof` says whether an acknowledged write was found later. It is `unknown` when this
 * could not be told, and null when the write was not acknowledged.
 */
export const sample = z.object({
  number: z.number().int().min(1),
  /** Milliseconds since the epoch at which the client began. */
  at: z.number(),
  /** Milliseconds until the final answer, including retries and the waits between them. */
  ms: z.number(),
  ok: z.boolean(),
  /** Milliseconds until the next write was due. The next write does not wait for the answer to this one. */
  pause: z.number(),
  /** Requests sent for it. */
  tries: z.number().int().min(0),
  /** Error of the last request: `http-503`, or why no answer came, for example `reset`; null when it succeeded. */
  error: z.string().nullable(),
  proof: z.enum(['kept', 'lost', 'unknown']).nullable(),
});
export type Sample = z.infer<typeof sample>;

/** What a series of writes tells. */
export interface Gap {
  /** Longest time between two acknowledgements less the pause between two writes, in milliseconds. */
  readonly gapMs: number;
  /** Times of these two acknowledgements, in milliseconds since the epoch. */
  readonly from: number;
  readonly to: number;
  /** Writes that were never acknowledged. */
  readonly failed: number;
}

/**
 * Longest time without an acknowledged write. A gap at the beginning or the end of the series counts only within the
 * series. Null without any sample.
 */
export function gapOf(samples: readonly Sample[]): Gap | null {
  const begun = samples.toSorted((one, other) => one.at - other.at);
  const [first] = begun;
  if (first === undefined) return null;
  const end = samples.reduce((most, { at, ms }) => Math.max(most, at + ms), first.at);
  const acknowledged = samples.filter(({ ok }) => ok).map(({ at, ms }) => at + ms);
  let gap = { gapMs: 0, from: first.at, to: first.at };
  let [from, latest] = [first.at, 0];
  for (const to of [...acknowledged.toSorted((one, other) => one - other), end]) {
    while ((begun[latest + 1]?.at ?? Number.POSITIVE_INFINITY) <= from) latest++;
    const { at, pause } = begun[latest] ?? first;
    // A change of pace cuts a pause short.
    const gapMs = to - from - Math.min(pause, (begun[latest + 1]?.at ?? Number.POSITIVE_INFINITY) - at);
    if (gapMs > gap.gapMs) gap = { gapMs, from, to };
    from = to;
  }
  return { ...gap, failed: samples.filter(({ ok }) => !ok).length };
}
