import { type Clock, MONOTONIC } from '../../../lib/index.js';

/** The wall clock of a bake. */
export interface Time extends Clock {
  /** Repeats the work at this interval without keeping the process alive. The returned function stops that. */
  every(ms: number, work: () => void): () => void;
}

export const REAL_TIME: Time = {
  now: Date.now,
  sleep: MONOTONIC.sleep,
  every: (ms, work) => {
    const timer = setInterval(work, ms).unref();
    return () => clearInterval(timer);
  },
};
