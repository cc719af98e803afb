import { setTimeout as delay } from 'node:timers/promises';

/** Interval at which to read files: the moments to be hit last some ten milliseconds. */
const INTERVAL_MS = 3;
/** A deploy takes seconds, but minutes on a busy computer. */
const PATIENCE_MS = 240_000;

export interface Patience {
  /** @default 240000 */
  readonly withinMs?: number;
  /** @default 3 */
  readonly intervalMs?: number;
  /** Text about the state for the error when the deadline passes. */
  readonly last?: () => string;
}

/**
 * Waits until `poll` gives something.
 *
 * @throws Error when the deadline passes
 */
export async function until<T>(
  what: string,
  poll: () => T | undefined | false | null,
  { withinMs = PATIENCE_MS, intervalMs = INTERVAL_MS, last = () => '' }: Patience = {},
): Promise<T> {
  const deadline = performance.now() + withinMs;
  for (;;) {
    const seen = poll();
    if (seen) return seen;
    if (performance.now() > deadline) throw new Error(`${what} did not happen within ${withinMs} ms; ${last()}`);
    await delay(intervalMs);
  }
}
