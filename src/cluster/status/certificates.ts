import type { Authorities } from '../../custody/index.js';
import { type ChainSummary, certificatesIn, ipOf, lifetimeLeft, type Problem, subjectOf } from '../../schema/index.js';
import type { Observation } from '../observe/observe.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';

const CODE = 'QRT-CERTIFICATE-EXPIRES';
/** A certificate lasts ninety days. It is reported this long before its end, enough to notice after a long holiday. */
const NOTICE_MS = 21 * 24 * 3600_000;
/** The part of its lifetime before which another CA's certificate has to be renewed; deploys do it sooner. */
const LAST_PART = 1 / 4;

/** Nodes whose certificate or chain ends soon, or has ended: then nobody can connect to them any more. */
export function expiringCertificates(
  { nodes }: Pick<Observation, 'nodes'>,
  environment: string,
  now: number,
): Problem[] {
  return nodes.flatMap(({ machine, status }) => {
    const chain = status?.certificate;
    if (!chain || Date.parse(chain.not_after) - now > NOTICE_MS) return [];
    const why = chain.failure ? `; it could not be renewed: ${chain.failure}` : '';
    return {
      code: CODE,
      message: `the certificate of ${machine.id} ${expiryOf(chain, now)}${why}`,
      fix: chain.limited_by ? rollover(environment) : `Run \`quorate certs renew ${environment}\`; nothing restarts.`,
    };
  });
}

/** Whether the certificate of the stack's own names, or its chain, ends soon or has ended on any node. */
export function expiringNames(
  { nodes }: Pick<Observation, 'nodes'>,
  { environment, names }: Pick<ClusterSpec, 'environment' | 'names'>,
  now: number,
): Problem[] {
  const shown = nodes.flatMap(({ status }) => (status?.server_certificate ? [] : (status?.names_certificate ?? [])));
  const [first] = shown.toSorted((a, b) => Date.parse(a.not_after) - Date.parse(b.not_after));
  if (first === undefined || !isOverdue(first, now)) return [];
  const before = first.limited_by ? "Put the CA's renewed certificate in the chain, or in `roots`. " : '';
  return [
    {
      code: CODE,
      message: `the certificate of ${names?.join(', ')} ${expiryOf(first, now)}`,
      fix: `${before}Run \`quorate certs renew ${environment}\`; nothing restarts. It says why there is no new one.`,
    },
  ];
}

/** Servers whose own certificate, or its chain, ends soon or has ended. */
export function expiringOnServers({ nodes }: Pick<Observation, 'nodes'>, now: number): Problem[] {
  return nodes.flatMap(({ status }) => {
    if (!status?.server_certificate || !status.names_certificate || !isOverdue(status.names_certificate, now))
      return [];
    const { address, services } = status.identity;
    return {
      code: CODE,
      message: `${services?.listener?.tls_cert_file} on ${ipOf(address)} ${expiryOf(status.names_certificate, now)}`,
      fix: 'Renew it on that server. Its node serves the new files within 15 seconds.',
    };
  });
}

function isOverdue(chain: ChainSummary, now: number): boolean {
  return Date.parse(chain.not_after) - now <= NOTICE_MS && lifetimeLeft(chain, now) <= LAST_PART;
}

/** The CAs that sign, and the external CAs above them, that end soon. No renewal of a certificate helps then. */
export function expiringAuthorities(
  { server, client, anchors }: Authorities,
  environment: string,
  now: number,
): Problem[] {
  return certificatesIn([server[0], client[0], ...new Set(anchors)].join('\n'))
    .filter(({ validTo }) => Date.parse(validTo) - now <= NOTICE_MS)
    .map((ca) => ({
      code: CODE,
      message: `the CA '${subjectOf(ca)}' ${expiryOf({ not_after: new Date(ca.validTo).toISOString() }, now)}`,
      fix: rollover(environment),
    }));
}

function expiryOf({ not_after, limited_by }: Pick<ChainSummary, 'not_after' | 'limited_by'>, now: number): string {
  const cause = limited_by ? `, with the CA '${limited_by.subject}' in its chain` : '';
  return `${Date.parse(not_after) > now ? 'ends' : 'ended'} at ${not_after}${cause}`;
}

function rollover(environment: string): string {
  return `Run \`quorate certs rollover ${environment}\` twice. If the CA is an external one, have it renewed first.`;
}
