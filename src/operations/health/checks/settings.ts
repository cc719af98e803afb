// Whether the cluster is as the last deploy wanted it, and Quorate can work on it.
import {
  capabilitiesNow,
  decide,
  desiredOf,
  isMutating,
  isTakingOver,
  loginProblem,
  noteObservation,
} from '../../../cluster/index.js';
import { deployCommand, describeStep } from '../../../schema/index.js';
import type { Text } from '../agents.js';
import type { Check, ClusterObservation } from '../check.js';
import { CLUSTER, type Finding, ok, type Problem, unknown } from '../finding.js';

/** A cluster that needs a deploy is not healthy, even if no other check tells why. */
export const settings: Check<'cluster'> = {
  name: 'settings',
  observes: 'cluster',
  run(observed) {
    const { cluster, differences } = observed.observation.observed;
    const again = `Try again. If it lasts, \`quorate logs ${observed.spec.environment}\` shows why the leader does not answer.`;
    const findings: Finding[] = [
      cluster?.membership ? ok() : unknown('there is no login to a leader'),
      ...differences.map((difference) => unknown(`a deploy may be needed: ${difference}`)),
      ...observed.unread.map((what) => unknown(`the leader ${cluster?.active} did not report its ${what}`, again)),
    ];
    const next = nextDeploy(observed);
    if (next)
      findings.push({ ...next, severity: 'error', subject: CLUSTER, explainedBy: 'any', isNormalInOperations: true });
    return findings;
  },
};

/** What the next deploy would do, or why it would be held. */
function nextDeploy({ spec, observation: { observed }, now }: ClusterObservation): Text | null {
  // A pause is told elsewhere: it delays the steps and does not change them.
  const noted = { ...observed, paused: null, opState: noteObservation(observed, now) };
  const decision = decide(desiredOf(spec), noted, capabilitiesNow(spec, noted), now);
  if (decision.kind === 'nothing') return null;
  if (decision.kind !== 'steps') {
    const { code, message, fix } = decision.problem;
    return { code, message, fix };
  }
  // After leadership has moved, for example, a deploy would only wait until all nodes follow.
  const next = decision.steps.find((planned) => isMutating(planned.step));
  if (next === undefined) return null;
  const { step, reason } = next;
  return {
    code: 'QRT-UNFINISHED',
    message: `a deploy is needed: ${describeStep(step)}, because ${reason}`,
    fix: `Run \`${deployCommand(spec.environment)}\`.`,
  };
}

/** Whether Quorate's own roles can log in to the leader. */
export const login: Check<'cluster'> = {
  name: 'login',
  observes: 'cluster',
  run({ spec, observation }) {
    const { cluster, opState } = observation.observed;
    // Logins are not expected to work until these operations are finished.
    if (!cluster || opState.joining !== null || opState.recovery !== null || isTakingOver(opState)) return [];
    if (!cluster.loginFailure) return [ok()];
    const text = loginProblem(cluster.loginFailure, cluster.active, spec.environment);
    const problem: Problem = { ...text, severity: 'error', subject: CLUSTER };
    // A server error or a timeout is a symptom, for example of a failing audit log.
    if (cluster.loginFailure.kind === 'failed') return [{ ...problem, explainedBy: 'any' }];
    return [{ ...problem, explains: ['QRT-MEMBERSHIP-UNREADABLE'] }];
  },
};

export const CHECKS = [settings, login];
