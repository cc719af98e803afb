import type { JoiningRecord, Observed, PlanProblem } from '../model/index.js';

/**
 * Refuses everything but `quorate adopt` while the machines are members of a cluster that Quorate did not create. A
 * deploy could found a second cluster, and to stop a machine would cost the other one a voter.
 *
 * @param environment name for the commands of the fix. @default `ENV`
 */
export function joiningProblem(
  { by, since, address, clusterId, isInPlace }: JoiningRecord,
  environment = 'ENV',
): PlanProblem {
  if (isInPlace) {
    return {
      code: 'QRT-JOINING',
      message: `${by} began to move cluster ${clusterId} between the old installation and Quorate's nodes at ${since}, and has not finished.`,
      fix: `Take it over: quorate adopt ${environment} --in-place. Or return to the old installation: quorate adopt ${environment} --leave.`,
    };
  }
  return {
    code: 'QRT-JOINING',
    message: `${by} is joining these machines to cluster ${clusterId} (${address}) since ${since}; Quorate does not manage that cluster yet.`,
    fix: `Once its clients have moved, take it over: quorate adopt ${environment} --take-over. Or remove the machines again: quorate adopt ${environment} --leave.`,
  };
}

/** Whether the nodes are empty, and the old installation on their servers has the cluster. */
export function awaitsTakeover({ opState, custody }: Pick<Observed, 'opState' | 'custody'>): boolean {
  return opState.inPlace !== undefined && opState.joining === null && custody.state === 'none';
}

/** A new cluster on those nodes would take the clients' port from that installation (law 19). */
export function takeoverProblem(environment: string): PlanProblem {
  return {
    code: 'QRT-JOINING',
    message: `The nodes of ${environment} are empty, and the old installation on their servers has the cluster.`,
    fix: `Take it over: quorate adopt ${environment} --in-place. Or remove the empty nodes: quorate destroy ${environment}.`,
  };
}
