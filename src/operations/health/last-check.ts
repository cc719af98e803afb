// When the service last looked at the cluster.
import * as z from 'zod';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';

const KEY = 'cluster/last-check';
/** A bucket with versioning keeps every write, so the service records a check at most this often. */
export const RECORD_EVERY_MS = 5 * 60_000;

/** How a cloud's topic comes to reach somebody. */
export const SUBSCRIBE = 'List email addresses in `alerts`, and confirm the subscription that AWS sends to each.';

const lastCheck = z.object({
  /** ISO 8601. */
  when: z.string(),
  /** User and host. */
  by: z.string(),
  /** Seconds until the next record; null for a scheduled job, whose period is unknown. */
  every: z.number().nullable(),
  /** Whether it has one, or a topic with a subscriber. */
  webhook: z.boolean(),
  heartbeat: z.boolean(),
  /** In a cloud, the test of these recipients. `failure` has the error and its fix. */
  tested: z.object({ id: z.string(), failure: z.string().nullable() }).optional(),
});
export type LastCheck = z.infer<typeof lastCheck>;

/** Null if no service has recorded one. */
export async function readLastCheck(store: EnvironmentStore): Promise<LastCheck | null> {
  return (await readDocument(store, KEY, lastCheck)) ?? null;
}

export async function writeLastCheck(store: EnvironmentStore, check: LastCheck): Promise<void> {
  await store.put(KEY, encodeJson(check));
}

/** Whether three records are missing. A scheduled job is expected daily. @param now milliseconds since 1970 */
export function isOverdue({ when, every }: LastCheck, now: number): boolean {
  return Math.abs(now - Date.parse(when)) > 3_000 * (every ?? 86_400);
}
