import { promptly } from './wait-until.js';

/** Rejects after `ms` milliseconds or with `outer`, even if the work ignores the signal that it is given. */
export async function withTimeLimit<T>(
  ms: number,
  work: (signal: AbortSignal) => Promise<T>,
  outer?: AbortSignal,
): Promise<T> {
  const limit = new AbortController();
  const timer = setTimeout(() => limit.abort(new Error(`it took longer than ${ms / 1000} s`)), ms);
  try {
    return await promptly(outer, () => promptly(limit.signal, () => work(limit.signal)));
  } finally {
    clearTimeout(timer);
    limit.abort();
  }
}
