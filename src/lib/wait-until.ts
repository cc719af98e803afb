import { setTimeout as sleep } from 'node:timers/promises';

/** A clock in milliseconds. Tests use another one, which makes an hour of waiting short. */
export interface Clock {
  now(): number;
  /** Rejects with the signal's reason. */
  sleep(ms: number, signal?: AbortSignal): Promise<void>;
}

export const MONOTONIC: Clock = {
  now: () => performance.now(),
  sleep: (ms, signal) => sleep(ms, undefined, { signal }).catch(() => signal?.throwIfAborted()),
};

/** How long and how often to poll. Durations are milliseconds. */
export interface WaitOptions {
  readonly deadlineMs: number;
  /** @default 10 */
  readonly intervalMs?: number;
  /** The interval grows by half after each poll, up to this. @default it does not grow */
  readonly longestMs?: number;
  /** Ends the wait at once, with the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  readonly time?: Clock;
}

/**
 * Calls the probe until it returns a value, and returns that; undefined once the deadline has passed. The probe is
 * always called once more after the deadline, so that a process that was not scheduled in time is judged by its state
 * and not by the clock.
 */
export async function waitUntil<T>(
  probe: () => T | undefined | Promise<T | undefined>,
  { deadlineMs, intervalMs = 10, longestMs = intervalMs, signal, time = MONOTONIC }: WaitOptions,
): Promise<T | undefined> {
  const deadline = time.now() + deadlineMs;
  for (let pause = intervalMs; ; pause = Math.min(pause * 1.5, longestMs)) {
    signal?.throwIfAborted();
    const last = time.now() >= deadline;
    const found = await probe();
    if (found !== undefined || last) return found;
    await time.sleep(pause, signal);
  }
}

/**
 * Runs work, and rejects with the signal's reason as soon as the signal is aborted, even if the work ignores it: a slow
 * disk or an engine that hangs must not hold back the answer that Terraform needs before it ends.
 */
export async function promptly<T>(signal: AbortSignal | undefined, work: () => Promise<T>): Promise<T> {
  if (signal === undefined) return work();
  signal.throwIfAborted();
  let onAbort: (() => void) | undefined;
  const aborted = new Promise<never>((_, reject) => {
    onAbort = () => reject(signal.reason);
    signal.addEventListener('abort', onAbort, { once: true });
  });
  try {
    return await Promise.race([work(), aborted]);
  } finally {
    if (onAbort) signal.removeEventListener('abort', onAbort);
  }
}
