import type { AutopilotSettings } from '../../../schema/index.js';
import type { HoldRecord } from '../../model/index.js';
import { recordOf } from '../context.js';
import { held, type Stage, step, waitFor } from '../decision.js';
import { isTrusted } from '../gate.js';
import { isHookOpen, isRollout } from '../rollout.js';
import { isReadyToJoin } from './non-member.js';

/** The longest hold that is set, seconds; gates are over long before. */
const LONGEST_HOLD = 3600;

/**
 * Keeps joiners from voting where the engine has no non-voters. The hold cannot be longer than the leader has been the leader. So a
 * rollout waits until a new leader has been the leader for a while; repair and scaling use the hold that is possible.
 */
export const holdJoiners: Stage = (ctx) => {
  const { capabilities, bootstrapping, observed, opState, now, desired, wanted, members } = ctx;
  const joining = wanted.some((id) => !members.has(id) && isReadyToJoin(ctx, id));
  const { cluster } = observed;
  const membership = cluster?.membership ?? null;
  if (!joining || cluster === null || membership === null) return null;
  if (capabilities.nonVoters || bootstrapping) {
    const { cleanupDeadServers, serverStabilizationTime } = membership.autopilot;
    if (!cleanupDeadServers && serverStabilizationTime <= 1) return null;
    return step('join', { type: 'release' }, 'autopilot must not remove servers or delay promotions while nodes join');
  }
  const age = now - cluster.activeSince;
  if (isRollout(ctx) && age < desired.timing.minimalHold + 1000) {
    return waitFor(ctx, {
      phase: 'preflight',
      until: 'leader-age',
      nodes: [cluster.active],
      reason: `${cluster.active} has been the leader for ${Math.floor(age / 1000)} s: the stabilization time can delay promotions only by that much`,
      late: () =>
        held(
          'QRT-LEADER-UNSTABLE',
          'Leadership keeps moving: no leader lasted long enough to delay the promotion of new nodes.',
          'Find out why leaders change (quorate watch), then deploy again.',
        ),
    });
  }
  const seconds = Math.min(LONGEST_HOLD, Math.floor(age / 1000) - 1);
  const { hold } = opState;
  const inForce = hold?.leader === cluster.active && isHolding(hold, membership.autopilot, age);
  if (inForce || seconds < 2) return null;
  return step(
    'join',
    { type: 'hold', seconds, leader: cluster.active },
    'new nodes must not vote before they are verified',
  );
};

/** Lengthens the hold before it runs out while joiners are still untrusted, now that the leader has been the leader for longer. */
export const renewHold: Stage = (ctx) => {
  const { capabilities, bootstrapping, observed, opState, now, wanted, members, voters } = ctx;
  const { cluster } = observed;
  const autopilot = cluster?.membership?.autopilot;
  const { hold } = opState;
  if (capabilities.nonVoters || bootstrapping || cluster === null || autopilot === undefined || hold === null)
    return null;
  const age = now - cluster.activeSince;
  if (hold.leader !== cluster.active || !isHolding(hold, autopilot, age)) return null;
  const open = isHookOpen(ctx);
  const braked = wanted.filter((id) => members.has(id) && !voters.includes(id) && (open || !isTrusted(ctx, id)));
  const longest = Math.max(0, ...braked.map((id) => now - (recordOf(ctx, id).memberSince ?? now)));
  const seconds = Math.min(LONGEST_HOLD, Math.floor(age / 1000) - 1);
  if (!isRenewalDue(hold.seconds, hold.seconds - longest / 1000, seconds - hold.seconds)) return null;
  return step(
    'trust',
    { type: 'hold', seconds, leader: cluster.active },
    `the stabilization time of ${hold.seconds} s ends before the new nodes may vote`,
  );
};

/**
 * A hold is renewed in its second half, once that doubles the time that is left. Waiting for a larger gain would let it
 * run out under a leader that was elected shortly before the join. All durations are seconds.
 */
function isRenewalDue(hold: number, left: number, gain: number): boolean {
  return left <= hold / 2 && gain >= (left > 0 ? left : hold / 2);
}

/** Whether the hold works. After a leader lost and won leadership, it has to lead for as long as the hold again. */
function isHolding({ seconds }: HoldRecord, autopilot: AutopilotSettings, age: number): boolean {
  return autopilot.serverStabilizationTime === seconds && seconds * 1000 <= age;
}
