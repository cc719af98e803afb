import type { NodeFacts, OperationFacts } from '../model/index.js';
import { changeEach } from './memory-step.js';

const ANEW: Partial<NodeFacts> = {
  gateFailure: null,
  memberSince: null,
  nearest: null,
  silentSince: null,
  startAskedAt: null,
  resetAskedAt: null,
};

/**
 * The facts with which a new operation starts. Waits and gate deadlines start again, and nodes that an automatic
 * rollback took out get another chance. Facts that protect the cluster are kept, so that an interrupted operation goes
 * on where it stopped. A rollback that an operator asked for stays in use until the stack wants other machines.
 */
export function beginOperation(facts: OperationFacts): OperationFacts {
  const nodes = changeEach(facts.nodes, ANEW);
  const { rollback } = facts;
  const members = new Set(facts.lastServers.map((server) => server.id));
  const over = rollback?.by === 'gate' && !rollback.nodes.some((id) => members.has(id));
  return { ...facts, nodes, waiting: null, hookFinding: null, rollback: over ? null : rollback };
}
