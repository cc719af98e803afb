import type { JoiningRecord, PlanProblem } from '../model/index.js';

/**
 * Refuses everything but `quorate adopt` while the machines are members of a cluster that Quorate did not create. A
 * deploy could found a second cluster, and to stop a machine would cost the other one a voter.
 *
 * @param environment name for the commands of the fix. @default `ENV`
 */
export function joiningProblem({ by, since, address, clusterId }: JoiningRecord, environment = 'ENV'): PlanProblem {
  return {
    code: 'QRT-JOINING',
    message: `${by} is joining these machines to cluster ${clusterId} (${address}) since ${since}; Quorate does not manage that cluster yet.`,
    fix: `Once its clients have moved, take it over: quorate adopt ${environment} --take-over. Or remove the machines again: quorate adopt ${environment} --leave.`,
  };
}
