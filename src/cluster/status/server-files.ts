import { rejectionByClients } from '../../custody/index.js';
import { certificatesIn, ipOf, type Problem } from '../../schema/index.js';
import type { Observation } from '../observe/observe.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import { expiringOnServers } from './certificates.js';

/** Certificate files that are not served, are rejected or expire, and audit files that do not get their lines. */
export function serverFileProblems(
  { nodes }: Pick<Observation, 'nodes'>,
  { client_tls: expected }: Pick<ClusterSpec, 'client_tls'>,
  now: number,
): Problem[] {
  const failing = nodes.flatMap(({ status }) => {
    if (!status?.server_certificate && !status?.audit_file_failures) return [];
    const { address, services } = status.identity;
    const problems = (status.audit_file_failures ?? []).map(({ file, reason }) => ({
      code: 'QRT-AUDIT-FILE',
      message: `${file} on ${ipOf(address)} does not get its audit lines: ${reason}`,
      fix: 'Correct that on the server. The newest 256 MiB wait in the node, and are appended afterwards.',
    }));
    if (!status.server_certificate || !services?.listener) return problems;
    const { chain, failure } = status.server_certificate;
    const { listener } = services;
    const report = (what: string) =>
      problems.push({
        code: 'QRT-SERVER-CERTIFICATE',
        message: `${listener.tls_cert_file} on ${ipOf(address)} ${what}`,
        fix: `Correct it and ${listener.tls_key_file}, which are then served within 15 seconds; or deploy the right \`roots\`, \`names\` and \`apiAddress\`.`,
      });
    if (failure) report(`is not served${chain ? ', and the previous certificate stays in use' : ''}: ${failure}`);
    const rejection = chain && rejectionByClients(certificatesIn(chain), { address, listener, expected }, now);
    if (rejection) report(`is rejected by clients: ${rejection}`);
    return problems;
  });
  return [...failing, ...expiringOnServers({ nodes }, now)];
}
