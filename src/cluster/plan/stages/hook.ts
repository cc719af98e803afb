import { type Stage, step, waitFor } from '../decision.js';
import { isHookOpen, rolloutKey } from '../rollout.js';

/** Runs the user's hook once the new nodes are trusted and before they vote. They are held back meanwhile. */
export const runHook: Stage = (ctx) => {
  if (!isHookOpen(ctx)) return null;
  const { hook } = ctx.observed;
  const rollout = rolloutKey(ctx);
  if (hook?.rollout !== rollout) {
    return step('hook', { type: 'hook', rollout }, 'the new nodes are verified; the hook checks them before they vote');
  }
  return waitFor(ctx, {
    phase: 'hook',
    until: 'hook',
    nodes: [],
    reason: 'no new node votes before the hook has finished',
  });
};
