import { isInSecondPlace } from '../../schema/index.js';
import { NO_FACTS, NO_NODE_FACTS, type OperationFacts } from './facts.js';

/** Whether the node with this id, or in this slot, must not vote: it is in the place that does not lead. */
export function isFollower(slotOrId: string, { secondLeads }: Pick<OperationFacts, 'secondLeads'>): boolean {
  return isInSecondPlace(slotOrId) !== secondLeads;
}

/** Those of these nodes that are to vote. */
export function votingOf(ids: readonly string[], facts: Pick<OperationFacts, 'secondLeads'>): readonly string[] {
  return ids.filter((id) => !isFollower(id, facts));
}

/**
 * The facts once a follower is the only member: what was known of the former members would only mislead. Their ids are
 * kept, so that their absence can be read twice and Terraform may destroy their machines.
 */
export function aloneAfterTakeover(facts: OperationFacts, survivor: string): OperationFacts {
  const ids = [...Object.keys(facts.nodes), ...facts.lastServers.map(({ id }) => id)];
  const { secondLeads, stale, takeover, declaredLost } = facts;
  return {
    ...NO_FACTS,
    nodes: Object.fromEntries(ids.map((id) => [id, NO_NODE_FACTS])),
    established: [survivor],
    declaredLost,
    secondLeads,
    stale,
    takeover: takeover && { ...takeover, state: 'done' },
  };
}
