import {
  describeUnsupported,
  type Product,
  QuorateError,
  reasonOf,
  supportedSeries,
} from '../../../../schema/index.js';
import { CLUSTER, type Finding, isProblem, type Problem, server, WORKSTATION } from '../../finding.js';

/** A deploy from this workstation would fail. */
export function failure(message: string, fix: string, subject = WORKSTATION): Problem {
  return { severity: 'error', subject, message, fix };
}

/** A deploy works, but a person has to act. */
export function warning(message: string, fix: string, subject = CLUSTER): Problem {
  return { severity: 'warning', subject, message, fix };
}

/** The workstation has a version that works, but that upstream no longer supports. */
export function unsupported(product: Product, version: string, fix: string): Problem {
  return { ...warning(describeUnsupported(product, version), fix, WORKSTATION), code: 'QRT-END-OF-SUPPORT' };
}

/** The fix for an old version. It recommends only what upstream supports. @param now milliseconds since 1970 */
export function installSupported(product: Product, now: number): string {
  const series = supportedSeries(product, now);
  return `Install ${series.length > 0 ? `${product} ${series.join(' or ')}` : `a current release of ${product}`}.`;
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
