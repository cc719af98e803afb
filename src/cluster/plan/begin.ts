import type { NodeRecord, OperationState } from '../model/index.js';
import { changeEach } from './memory-step.js';

const ANEW: Partial<NodeRecord> = {
  gateFailure: null,
  memberSince: null,
  nearest: null,
  silentSince: null,
  startAskedAt: null,
  resetAskedAt: null,
};

/**
 * The state with which a new operation starts. Waits and gate deadlines start again, and nodes that an automatic
 * rollback took out get another chance. Records that protect the cluster are kept, so that an interrupted operation goes
 * on where it stopped. A rollback that an operator asked for stays in use until the stack wants other machines.
 */
export function beginOperation(opState: OperationState): OperationState {
  const nodes = changeEach(opState.nodes, ANEW);
  const { rollback } = opState;
  const members = new Set(opState.lastServers.map((server) => server.id));
  const over = rollback?.by === 'gate' && !rollback.nodes.some((id) => members.has(id));
  return { ...opState, nodes, waiting: null, hookFinding: null, rollback: over ? null : rollback };
}
