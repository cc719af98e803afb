// A node that did not answer in time is unknown, not down (law 9): the workstation or its network may be the slow part.
import { deployCommand } from '../../schema/index.js';
import { hasLeft, loginProblem, type Observed, type ObservedNode, type PlanProblem, quorumOf } from '../model/index.js';
import { list } from './context.js';
import { isProvenDead } from './node-state.js';

/** The nodes whose agent or engine gave no answer, and of which nothing else is known that would explain it. */
export function unanswered(observed: Observed): readonly string[] {
  const { nodes, opState } = observed;
  return nodes
    .filter((node) => isSilent(node) && !isProvenDead(node, observed))
    .map(({ id }) => id)
    .filter((id) => !hasLeft(opState, id) && !opState.stale.includes(id));
}

function isSilent({ report }: ObservedNode): boolean {
  if (report === null) return true;
  const isExplained = report.certificateExpired || report.faults.length > 0;
  return report.process === 'running' && report.healthCode === null && !isExplained;
}

/** The silent voters of which one may be the leader. Empty if the leader was seen, or too many voters are known to be down. */
export function possibleLeaders(observed: Observed): readonly string[] {
  if (observed.cluster !== null) return [];
  const voters = observed.opState.lastServers.filter(({ voter }) => voter).map(({ id }) => id);
  const silent = unanswered(observed).filter((id) => voters.includes(id));
  const unsealed = observed.nodes.filter(({ id, report }) => voters.includes(id) && report?.sealed === false);
  return new Set([...silent, ...unsealed.map(({ id }) => id)]).size >= quorumOf(voters.length) ? silent : [];
}

/** No leader was seen, but one of these nodes may be it. @param ifDown the fix for a real outage */
export function unknownLeader(
  silent: readonly string[],
  environment: string,
  ifDown = `Run \`${deployCommand(environment)}\`.`,
): PlanProblem {
  return {
    code: 'QRT-LEADER-UNKNOWN',
    message: `${list(silent)} did not answer in time, so it is unknown whether the cluster has a leader`,
    fix: `The cluster may be serving. Check the load of this host and its connection to the nodes, then try again. If clients fail too: ${ifDown}`,
  };
}

/** Why no leader has reported the membership. @param consequence completes "no node is active, and …" */
export function leaderProblem(observed: Observed, environment: string, consequence: string): PlanProblem {
  const silent = possibleLeaders(observed);
  if (silent.length > 0) return unknownLeader(silent, environment);
  const fix = `\`quorate status ${environment}\` shows what is wrong with the nodes.`;
  if (observed.cluster === null)
    return { code: 'QRT-NO-LEADER', message: `no node is active, and ${consequence}`, fix };
  const { active, loginFailure } = observed.cluster;
  if (loginFailure) return { ...loginProblem(loginFailure, active, environment), code: 'QRT-MEMBERSHIP-UNREADABLE' };
  return {
    code: 'QRT-MEMBERSHIP-UNREADABLE',
    message: `${active} is active, but did not report the membership`,
    fix: `Try again. If it lasts, ${fix}`,
  };
}
