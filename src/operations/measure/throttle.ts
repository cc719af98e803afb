import type { Step } from '../../schema/index.js';

/** So many requests in a row must be slow. A move of leadership delays some, and is no reason to measure less. */
const WINDOW = 5;
const PAUSE_PER_DURATION = 3;
const LONGEST_MS = 2_000;

/** Milliseconds between requests during steps that clients do not notice. An unplanned election takes longer. */
const QUIET_MS = 1_000;
/** Steps that change neither votes nor the way of clients. */
const QUIET_STEPS: readonly Step['type'][] = [
  'give-seal-key',
  'keep-settings',
  'configure',
  'hold',
  'join',
  'open',
  'unseal',
  'prove',
  'try-version',
  'hook',
  'settle',
];

/**
 * Slows a measurement down while its requests are slow, or nothing happens to clients. At a fixed rate it would starve
 * the deploy that it measures, on a busy workstation or on small servers.
 */
export class Throttle {
  #durations: readonly number[] = Array(WINDOW).fill(0);
  #isQuiet = false;

  /** Notes the step that begins. Returns whether it ends a quiet time, so that a request is due now. */
  follow({ type }: Step): boolean {
    const wasQuiet = this.#isQuiet;
    this.#isQuiet = QUIET_STEPS.includes(type);
    return wasQuiet && !this.#isQuiet;
  }

  /** Runs a request, and notes its duration if it succeeds. */
  async time<T>(request: () => Promise<T>): Promise<T> {
    const began = performance.now();
    const result = await request();
    this.#durations = [...this.#durations.slice(1), performance.now() - began];
    return result;
  }

  /** Milliseconds until the next request: `usualMs`, or more. */
  pause(usualMs: number): number {
    return Math.max(
      usualMs,
      this.#isQuiet ? QUIET_MS : 0,
      Math.min(LONGEST_MS, PAUSE_PER_DURATION * Math.min(...this.#durations)),
    );
  }
}
