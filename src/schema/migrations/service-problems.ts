// What the service did not store of its problems at first, as far as their codes tell it.
import type { Stored } from './format.js';

const ADVICE = /^QRT-(REBOOT-PENDING|PACKAGES-OLD|END-OF-SUPPORT|ENGINE-UNSAFE|KIT-OUTDATED)$/;
const CHECK_BY_CODE = [
  [/^QRT-(RENEWAL|DRILL|REBOOT)-FAILED$/, 'duties'],
  [ADVICE, 'advice'],
  [/^QRT-(PAUSED|CHECK-FAILED)$/, 'repairs'],
] as const;

/** An open problem may be about any node. */
export function completeOpenProblem(problem: Stored): Stored {
  const check = CHECK_BY_CODE.find(([codes]) => codes.test(String(problem['code'])))?.[1] ?? 'status';
  return completeEvent({ check, subjects: [{ kind: 'node', ids: [] }], ...problem });
}

export function completeEvent(event: Stored): Stored {
  const severity = ADVICE.test(String(event['code'])) ? 'warning' : 'error';
  return { severity, subjects: [], ...event };
}
