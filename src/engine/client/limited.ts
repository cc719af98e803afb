import { QuorateError } from '../../protocol/index.js';
import { type EngineAnswer, errorsOf } from './answer.js';

/** Milliseconds between the tries of a request that a quota refuses. Such a request was not carried out. */
export const LIMITED_PAUSES_MS = [250, 500, 1_000, 2_000];

/** Whether a quota of the engine refused the request. A standby answers `sys/health` with 429, too, without a message. */
export function isLimited({ status, text }: EngineAnswer): boolean {
  return status === 429 && errorsOf(text).some((error) => error.includes('quota exceeded'));
}

/** The quota is not named: the engine does not say which one it was. */
export function limited(address: string, answer: EngineAnswer): QuorateError {
  return new QuorateError(
    'QRT-RATE-LIMIT',
    `a rate limit quota of the engine refuses Quorate's requests: ${address} answers 429, ${errorsOf(answer.text).join('; ')}`,
    "The quota is too low. With an administrator's token, list the quotas (`vault list sys/quotas/rate-limit`), then raise or delete that one (`vault delete sys/quotas/rate-limit/NAME`), and run this again. The quota counts these commands, too: repeat one that it refuses.",
  );
}
