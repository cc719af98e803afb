import { list } from '../context.js';
import { held, type Stage, together, waitFor } from '../decision.js';
import { mayStop } from '../quorum.js';

/** Stops and wipes machines that are in no Terraform state, once it is certain that they are not members. */
export const sweepOrphans: Stage = (ctx) => {
  const { observed, wanted, members, desired } = ctx;
  const orphans = observed.nodes.filter(
    ({ id, known, machine }) => !known && machine !== 'gone' && !wanted.includes(id) && !members.has(id),
  );
  const ids = orphans.map(({ id }) => id);
  const free = ids.filter((id) => mayStop(id, observed, desired.timing.confirmation).may);
  const swept = together(
    'sweep',
    free,
    (node) => ({ type: 'sweep', node }),
    (node) => `${node} is not a member, and Terraform's state does not have its machine`,
  );
  if (swept !== null || ids.length === 0) return swept;
  return waitFor(ctx, {
    phase: 'confirm',
    until: 'removal-confirmed',
    nodes: ids,
    reason: `the removal of ${list(ids)} has to be confirmed before its machine stops`,
    late: () =>
      held(
        'QRT-REMOVAL-UNCONFIRMED',
        `The removal of ${list(ids)} could not be confirmed twice.`,
        'Deploy again when the cluster has a steady leader.',
      ),
  });
};
