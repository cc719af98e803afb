import { agentFindings, faultsFor } from '../agents.js';
import type { Check } from '../check.js';

/** Whether every node receives the leader's log, as its agent sees it. */
export const replication: Check<'cluster'> = {
  name: 'replication',
  observes: 'cluster',
  run: (observed) => [...faultsFor(observed, 'replication'), ...agentFindings(observed, 'replication')],
};

export const CHECKS = [replication];
