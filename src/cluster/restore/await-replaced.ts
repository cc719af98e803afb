import { EngineError, EngineUnreachable } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';

/** The engine waits five seconds before it begins to restore, and large stores take their time. */
export const RESTORED_MS = 10 * 60_000;
const REQUEST_MS = 1_000;

/**
 * Waits until an engine that accepted a snapshot has replaced its storage. It steps down first, and can deadlock there.
 *
 * @param isReplaced asks the engine once; an error response counts as false
 * @param hungMs how long the engine may stay silent
 * @returns `late` after {@link RESTORED_MS}
 */
export async function awaitReplaced(
  isReplaced: (request: { deadlineMs: number; signal: AbortSignal }) => Promise<boolean>,
  hungMs: number,
  signal: AbortSignal,
): Promise<'replaced' | 'hung' | 'late'> {
  let heard = performance.now();
  const outcome = async (): Promise<'replaced' | 'hung' | undefined> => {
    try {
      if (await isReplaced({ deadlineMs: REQUEST_MS, signal })) return 'replaced';
    } catch (error) {
      if (error instanceof EngineUnreachable) return performance.now() - heard > hungMs ? 'hung' : undefined;
      if (!(error instanceof EngineError)) throw error;
    }
    heard = performance.now();
    return undefined;
  };
  return (await waitUntil(outcome, { deadlineMs: RESTORED_MS, intervalMs: 100, signal })) ?? 'late';
}
