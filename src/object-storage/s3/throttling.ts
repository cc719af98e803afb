import { setTimeout as sleep } from 'node:timers/promises';
import { backOffMs } from '../../lib/index.js';
import { statusOf } from './client.js';

/** Without `Retry-After`, the pauses add up to between 15 and 24 s: less than the lease of a lock. */
const ATTEMPTS = 6;
/** The first two pauses cover Cloudflare R2's limit of one write per second and key. */
const NOTE_AT_ATTEMPT = 3;

/** Whether S3 asks the client to try again later. The clients of Azure and Google back off by themselves. */
export function isThrottled(error: unknown): boolean {
  return [429, 503].includes(statusOf(error) ?? 0);
}

/** A 503 without S3's own code can come from a gateway that has already passed the request on. */
export function mayHaveBeenApplied(error: unknown): boolean {
  return statusOf(error) === 503 && !(error instanceof Error && error.name === 'SlowDown');
}

/**
 * Repeats a request while it is throttled, with exponential backoff. The SDK's own retries would also repeat a write
 * whose response was lost.
 *
 * @param storage its URL, for the progress note
 */
export async function withBackOff<T>(storage: string, request: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await request();
    } catch (error) {
      if (!isThrottled(error) || attempt === ATTEMPTS) throw error;
      if (attempt === NOTE_AT_ATTEMPT && process.stderr.isTTY) process.stderr.write(`${storage} is busy, retrying …\n`);
      const { $response } = error as { $response?: { headers?: Record<string, string> } };
      await sleep(backOffMs(attempt, $response?.headers?.['retry-after']));
    }
  }
}
