import * as z from 'zod';
import { type WaitOptions, waitUntil } from '../../lib/wait-until.js';
import { isRefusal, webJson } from '../../lib/web-request.js';
import { reasonOf } from '../../protocol/index.js';

/** Azure documents up to 10 minutes for a new role, Google Cloud "7 minutes or longer". */
const PROPAGATION: WaitOptions = { deadlineMs: 900_000, intervalMs: 1_000, longestMs: 5_000 };

/** One request with the engine's identity. Resolves to whether that may use the key. */
export type KeyCheck = (key: string) => Promise<boolean>;

/** Calls a key service with an access token. @throws WebRefusal */
export async function askKeyService(url: string, token: string, content?: object): Promise<unknown> {
  const request = { url, headers: { authorization: `Bearer ${token}` }, deadlineMs: 20_000 };
  return await webJson(content ? { ...request, method: 'POST', content } : request);
}

/** The answer of Google's `testIamPermissions`, which omits an empty list. */
export const granted = z.object({ permissions: z.array(z.string()).default([]) });

/**
 * Waits while the cloud denies the engine's identity its seal key: a new role takes minutes to reach the key service,
 * and an engine exits without it. Never throws, because the engine reports every other problem better.
 *
 * @returns the outcome, for the log
 */
export async function awaitKeyAccess(check: KeyCheck, key: string, wait = PROPAGATION): Promise<string> {
  const attempt = () =>
    check(key).then(
      (isGranted) => (isGranted ? 'the engine may use its key' : undefined),
      (error: unknown) => (isRefusal(error, 401, 403) ? undefined : `the key was not checked: ${reasonOf(error)}`),
    );
  return (await waitUntil(attempt, wait)) ?? `the engine may still not use its key after ${wait.deadlineMs / 1_000} s`;
}
