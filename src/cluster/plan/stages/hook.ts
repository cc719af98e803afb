import { type Stage, step, waitFor } from '../decision.js';
import { isHookOpen, rolloutKey } from '../rollout.js';

/** Runs the user's hook once the new nodes are trusted and before they vote. They are held back meanwhile. */
export const runHook: Stage = (situation) => {
  if (!isHookOpen(situation)) return null;
  const { hook } = situation.observed;
  const rollout = rolloutKey(situation);
  if (hook?.rollout !== rollout) {
    return step('hook', { type: 'hook', rollout }, 'the new nodes are verified; the hook checks them before they vote');
  }
  return waitFor(situation, {
    phase: 'hook',
    until: 'hook',
    nodes: [],
    reason: 'no new node votes before the hook has finished',
  });
};
