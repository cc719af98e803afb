import { rejectionByClients } from '../../../custody/index.js';
import { type ChainSummary, certificatesIn, ipOf, lifetimeLeft, subjectOf } from '../../../schema/index.js';
import type { ObservedNode } from '../agents.js';
import type { Check, ClusterObservation } from '../check.js';
import { CLUSTER, node, okUnless, type Problem, server } from '../finding.js';

const EXPIRES = { code: 'QRT-CERTIFICATE-EXPIRES', severity: 'error' } as const;
/** A certificate lasts ninety days. It is reported this long before its end, enough to notice after a long holiday. */
const NOTICE_MS = 21 * 24 * 3600_000;
/** The part of its lifetime before which another CA's certificate has to be renewed; deploys do it sooner. */
const LAST_PART = 1 / 4;

/** Whether clients accept the certificates that the nodes serve, now and in the next weeks. */
export const certificates: Check<'cluster'> = {
  name: 'certificates',
  observes: 'cluster',
  run(observed) {
    const { nodes } = observed.observation;
    return okUnless([
      ...nodes.flatMap((one) => expiringNode(one, observed)),
      ...expiringNames(observed),
      ...nodes.flatMap((one) => unusableFile(one, observed)),
      ...nodes.flatMap((one) => expiringFile(one, observed)),
    ]);
  },
};

/** The CAs that sign, and the external CAs above them. If one ends soon, no renewal of a certificate helps. */
export const authorities: Check<'details'> = {
  name: 'authorities',
  observes: 'details',
  async run({ environment: { name, signer }, now }) {
    const all = await signer.authorities();
    const inUse = certificatesIn([all.server[0], all.client[0], ...new Set(all.anchors)].join('\n'));
    const expiring = inUse.filter(({ validTo }) => Date.parse(validTo) - now <= NOTICE_MS);
    return okUnless(
      expiring.map((ca) => ({
        ...EXPIRES,
        subject: CLUSTER,
        message: `the CA '${subjectOf(ca)}' ${expiryOf({ not_after: new Date(ca.validTo).toISOString() }, now)}`,
        fix: rollover(name),
      })),
    );
  },
};

/** Once its certificate or chain has ended, nobody can connect to a node. */
function expiringNode(
  { machine, status }: ObservedNode,
  { spec: { environment }, now }: ClusterObservation,
): Problem[] {
  const chain = status?.certificate;
  if (!chain || Date.parse(chain.not_after) - now > NOTICE_MS) return [];
  const why = chain.failure ? `; it could not be renewed: ${chain.failure}` : '';
  return [
    {
      ...EXPIRES,
      subject: node(machine.id),
      message: `the certificate of ${machine.id} ${expiryOf(chain, now)}${why}`,
      fix: chain.limited_by ? rollover(environment) : `Run \`quorate certs renew ${environment}\`; nothing restarts.`,
    },
  ];
}

/** The certificate of the stack's own names, on the node where it ends first. */
function expiringNames({ observation: { nodes }, spec: { environment, names }, now }: ClusterObservation): Problem[] {
  const shown = nodes.flatMap(({ status }) => (status?.server_certificate ? [] : (status?.names_certificate ?? [])));
  const [first] = shown.toSorted((a, b) => Date.parse(a.not_after) - Date.parse(b.not_after));
  if (first === undefined || !isOverdue(first, now)) return [];
  const before = first.limited_by ? "Put the CA's renewed certificate in the chain, or in `roots`. " : '';
  return [
    {
      ...EXPIRES,
      subject: CLUSTER,
      message: `the certificate of ${names?.join(', ')} ${expiryOf(first, now)}`,
      fix: `${before}Run \`quorate certs renew ${environment}\`; nothing restarts. It says why there is no new one.`,
    },
  ];
}

/** A server's own certificate file that is not served, or that clients reject. */
function unusableFile({ status }: ObservedNode, { spec, now }: ClusterObservation): Problem[] {
  const listener = status?.server_certificate && status.identity.services?.listener;
  if (!status?.server_certificate || !listener) return [];
  const { address } = status.identity;
  const { chain, failure } = status.server_certificate;
  const rejection =
    chain && rejectionByClients(certificatesIn(chain), { address, listener, expected: spec.client_tls }, now);
  const troubles: string[] = [];
  if (failure) troubles.push(`is not served${chain ? ', and the previous certificate stays in use' : ''}: ${failure}`);
  if (rejection) troubles.push(`is rejected by clients: ${rejection}`);
  return troubles.map((trouble) => ({
    code: 'QRT-SERVER-CERTIFICATE',
    severity: 'error',
    subject: server(ipOf(address)),
    message: `${listener.tls_cert_file} on ${ipOf(address)} ${trouble}`,
    fix: `Correct it and ${listener.tls_key_file}, which are then served within 15 seconds; or deploy the right \`roots\`, \`names\` and \`apiAddress\`.`,
  }));
}

function expiringFile({ status }: ObservedNode, { now }: ClusterObservation): Problem[] {
  if (!status?.server_certificate || !status.names_certificate || !isOverdue(status.names_certificate, now)) return [];
  const { address, services } = status.identity;
  return [
    {
      ...EXPIRES,
      subject: server(ipOf(address)),
      message: `${services?.listener?.tls_cert_file} on ${ipOf(address)} ${expiryOf(status.names_certificate, now)}`,
      fix: 'Renew it on that server. Its node serves the new files within 15 seconds.',
    },
  ];
}

function isOverdue(chain: ChainSummary, now: number): boolean {
  return Date.parse(chain.not_after) - now <= NOTICE_MS && lifetimeLeft(chain, now) <= LAST_PART;
}

function expiryOf({ not_after, limited_by }: Pick<ChainSummary, 'not_after' | 'limited_by'>, now: number): string {
  const cause = limited_by ? `, with the CA '${limited_by.subject}' in its chain` : '';
  return `${Date.parse(not_after) > now ? 'ends' : 'ended'} at ${not_after}${cause}`;
}

function rollover(environment: string): string {
  return `Run \`quorate certs rollover ${environment}\` twice. If the CA is an external one, have it renewed first.`;
}

export const CHECKS = [certificates, authorities];
