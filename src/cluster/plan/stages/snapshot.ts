import { type Stage, step } from '../decision.js';
import { isPastReturn } from '../downgrade.js';
import { isRollout, rolloutKey } from '../rollout.js';

/** Takes a verified snapshot before the first new node of a rollout joins. */
export const takeSnapshot: Stage = (ctx) => {
  if (!isRollout(ctx) || isPastReturn(ctx)) return null;
  const rollout = rolloutKey(ctx);
  if (ctx.opState.snapshotFor === rollout) return null;
  return step(
    'snapshot',
    { type: 'snapshot', rollout },
    'after the point of no return, only this snapshot can undo the upgrade',
  );
};
