import { list } from '../context.js';
import { held, type Stage, waitFor } from '../decision.js';
import { isRemovalConfirmed } from '../quorum.js';

/** Reads each removal back twice before the next one and before any machine stops: autopilot can undo it (law 2). */
export const confirmRemovals: Stage = (ctx) => {
  const { opState, members, desired } = ctx;
  const open = Object.keys(opState.nodes)
    .filter((id) => (opState.nodes[id]?.removeAskedAt ?? null) !== null && !members.has(id))
    .filter((id) => !isRemovalConfirmed(opState, id, desired.timing.confirmation));
  if (open.length === 0) return null;
  return waitFor(ctx, {
    phase: 'confirm',
    until: 'removal-confirmed',
    nodes: open,
    reason: `autopilot can add ${list(open)} again, so its removal is checked twice`,
    late: () =>
      held(
        'QRT-REMOVAL-UNCONFIRMED',
        `The removal of ${list(open)} could not be read back twice.`,
        'Deploy again when the cluster has a steady leader.',
      ),
  });
};
