/** So many requests in a row must be slow. A move of leadership delays some, and is no reason to measure less. */
const WINDOW = 5;
const PAUSE_PER_DURATION = 3;
const LONGEST_MS = 2_000;

/**
 * Slows a measurement down while its requests are slow. At a fixed rate it would starve the deploy that it measures, on
 * a busy workstation or on small servers.
 */
export class Throttle {
  #durations: readonly number[] = Array(WINDOW).fill(0);

  /** Runs a request, and notes its duration if it succeeds. */
  async time<T>(request: () => Promise<T>): Promise<T> {
    const began = performance.now();
    const result = await request();
    this.#durations = [...this.#durations.slice(1), performance.now() - began];
    return result;
  }

  /** Milliseconds until the next request: `usualMs`, or more while requests are slow. */
  pause(usualMs: number): number {
    return Math.max(usualMs, Math.min(LONGEST_MS, PAUSE_PER_DURATION * Math.min(...this.#durations)));
  }
}
