import { QuorateError, reasonOf } from '../../../../schema/index.js';
import { CLUSTER, type Finding, isProblem, type Problem, server, WORKSTATION } from '../../finding.js';

/** A deploy from this workstation would fail. */
export function failure(message: string, fix: string, subject = WORKSTATION): Problem {
  return { severity: 'error', subject, message, fix };
}

/** A deploy works, but a person has to act. */
export function warning(message: string, fix: string, subject = CLUSTER): Problem {
  return { severity: 'warning', subject, message, fix };
}

/** The finding as one about a server, with a title such as `firewall 10.0.0.11`. */
export function onServer(topic: string, address: string, finding: Finding): Finding {
  const label = `${topic} ${address}`;
  return isProblem(finding) ? { ...finding, label, subject: server(address) } : { ...finding, label };
}

/** The error of a login or of a command on a server. */
export function unreachable(error: unknown): Problem {
  return failure(reasonOf(error), error instanceof QuorateError ? error.fix : 'Try it with ssh.');
}
