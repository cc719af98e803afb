import { list } from '../context.js';
import { refused, type Stage, waitFor } from '../decision.js';
import { countActive } from '../memory.js';

/** There has to be one cluster with one leader. Anything else is observed again, or refused for a person to look at. */
export const checkConsistency: Stage = (ctx) => {
  const { observed, desired } = ctx;
  const expected = observed.cluster?.clusterId ?? null;
  const confirmed = 'clusterId' in observed.custody ? observed.custody.clusterId : null;
  if (expected !== null && confirmed !== null && expected !== confirmed) {
    return refused(
      'QRT-OTHER-CLUSTER',
      `The active node belongs to cluster ${expected}, but the keys in custody belong to ${confirmed}.`,
      'Check that this environment store and these machines belong together; nothing was changed.',
    );
  }
  const strangers = observed.nodes.filter(
    ({ id, report }) =>
      report?.healthCode === 200 &&
      expected !== null &&
      confirmed === null &&
      report.clusterId !== expected &&
      !desired.nodes.some((node) => node.id === id),
  );
  if (strangers.length > 0) {
    return refused(
      'QRT-TWO-CLUSTERS',
      `${list(strangers.map(({ id }) => id))} is the leader of a cluster other than ${expected ?? 'ours'}.`,
      'Find out whose data that is before anything else: quorate status shows both cluster ids.',
    );
  }
  if (countActive(observed) < 2) return null;
  return waitFor(ctx, {
    phase: 'preflight',
    until: 'leader',
    nodes: [],
    reason: 'two nodes claim to be the leader: the older leader has not noticed the election yet',
    late: () =>
      refused(
        'QRT-TWO-LEADERS',
        'Two nodes keep claiming to be the leader of the same cluster.',
        'Look for a network partition between the nodes.',
      ),
  });
};
