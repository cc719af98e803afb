import { isSecondary } from '../../schema/index.js';
import { NO_NODE_RECORD, NO_OP_STATE, type OperationState } from './operation-state.js';

/** Whether the node with this id, or in this slot, must not vote: it is in the site that does not lead. */
export function isNonVoter(slotOrId: string, { secondLeads }: Pick<OperationState, 'secondLeads'>): boolean {
  return isSecondary(slotOrId) !== secondLeads;
}

/** Those of these nodes that are to vote. */
export function votingOf(ids: readonly string[], opState: Pick<OperationState, 'secondLeads'>): readonly string[] {
  return ids.filter((id) => !isNonVoter(id, opState));
}

/**
 * The state once a non-voter is the only member: what was known of the former members would only mislead. Their ids are
 * kept, so that their absence can be read twice and Terraform may destroy their machines.
 */
export function aloneAfterTakeover(opState: OperationState, survivor: string): OperationState {
  const ids = [...Object.keys(opState.nodes), ...opState.lastServers.map(({ id }) => id)];
  const { secondLeads, stale, takeover, declaredLost } = opState;
  return {
    ...NO_OP_STATE,
    nodes: Object.fromEntries(ids.map((id) => [id, NO_NODE_RECORD])),
    established: [survivor],
    declaredLost,
    secondLeads,
    stale,
    takeover: takeover && { ...takeover, state: 'done' },
  };
}
