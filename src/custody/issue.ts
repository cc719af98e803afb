import { createPublicKey, type webcrypto, type X509Certificate } from 'node:crypto';
import type { Pkcs10CertificateRequest } from '@peculiar/x509';
import { QuorateError } from '../schema/index.js';
import { namesOfAll, nodeNames } from './node-names.js';
import { commonNameOf, ROLES, type RoleName, UNITS } from './roles/role.js';
import { type EnrolledIdentity, enrolledIdentity } from './signer.js';
import { type SignedCertificate, signCertificate } from './x509/end-certificate.js';
import { importPublicKey, LIFETIME, loadX509, type SigningAuthority } from './x509/keys.js';

/**
 * Issues a node's certificate. Only the public key comes from the request; all else follows from the node's identity.
 */
export async function issueForNode(
  authority: () => Promise<SigningAuthority>,
  csr: string,
  identity: EnrolledIdentity,
  now: number,
): Promise<SignedCertificate> {
  const enrolled = enrolledIdentity.parse(identity);
  const { machine_id, cluster_name } = enrolled;
  const publicKey = await requestedKey(csr, machine_id);
  const profile = {
    subject: [{ CN: [machine_id] }, { OU: [UNITS[enrolled.kind ?? 'node']] }, { O: [cluster_name] }],
    names: nodeNames(enrolled),
    usages: ['serverAuth', 'clientAuth'] as const,
    lifetime: LIFETIME.server,
  };
  return await signCertificate(await authority(), publicKey, profile, now);
}

/** Issues an operator's certificate for one role. */
export async function issueForRole(
  authority: () => Promise<SigningAuthority>,
  role: RoleName,
  publicKey: string,
  now: number,
  lifetime: number = LIFETIME.client,
): Promise<SignedCertificate> {
  const spki = createPublicKey(publicKey).export({ type: 'spki', format: 'der' });
  const subject = [{ CN: [commonNameOf(role)] }];
  const profile = { subject, names: [], usages: ['clientAuth'] as const, lifetime };
  return await signCertificate(await authority(), await importPublicKey(spki), profile, now);
}

/** The role for which {@link issueForRole} issued a certificate; undefined for any other certificate. */
export function roleOf({ ca, subject }: X509Certificate): RoleName | undefined {
  // One line for each part of the subject: there has to be nothing beside the name.
  return ca ? undefined : ROLES.find((role) => subject === `CN=${commonNameOf(role)}`);
}

/** Issues an `observer` certificate for jobs that plan. It allows nothing but reads, so it may be valid for longer. */
export function issueForReviews(
  authority: () => Promise<SigningAuthority>,
  publicKey: string,
  now: number,
): Promise<SignedCertificate> {
  return issueForRole(authority, 'observer', publicKey, now, LIFETIME.reviewer);
}

/** Issues the CA certificate of the engine's PKI mount, with which these nodes renew their own certificates. */
export async function issueForEngine(
  authority: () => Promise<SigningAuthority>,
  csr: string,
  { environment, nodes }: { readonly environment: string; readonly nodes: readonly EnrolledIdentity[] },
  now: number,
): Promise<SignedCertificate> {
  const clusters = [...new Set(nodes.map(({ cluster_name }) => cluster_name))];
  const publicKey = await requestedKey(csr, `the issuer of ${clusters.join()}`);
  const subject = [{ CN: [`Quorate ${environment} renewals`] }, { O: clusters }];
  const usages = ['serverAuth', 'clientAuth'] as const;
  const profile = { subject, names: [], usages, lifetime: LIFETIME.issuer, issuerFor: namesOfAll(nodes) };
  return await signCertificate(await authority(), publicKey, profile, now);
}

/**
 * Returns the public key of a certificate request after checking that the requester has the private key. Ignores the
 * subject, names and usages that the request asks for.
 *
 * @throws QuorateError `QRT-CSR`
 */
async function requestedKey(csr: string, machineId: string): Promise<webcrypto.CryptoKey> {
  const x509 = await loadX509();
  let request: Pkcs10CertificateRequest;
  try {
    request = new x509.Pkcs10CertificateRequest(csr);
  } catch {
    throw refused(machineId, 'is not a PKCS #10 request in PEM');
  }
  const publicKey = await importPublicKey(new Uint8Array(request.publicKey.rawData)).catch(() => undefined);
  if (publicKey === undefined) throw refused(machineId, 'is not for an ECDSA key on P-256');
  if (!(await request.verify().catch(() => false))) throw refused(machineId, 'is not signed by its own key');
  return publicKey;
}

function refused(machineId: string, reason: string): QuorateError {
  return new QuorateError(
    'QRT-CSR',
    `the certificate request of ${machineId} ${reason}; nothing was signed`,
    'Read the request from the machine again. If the error persists, replace the machine: its key or its agent is damaged.',
  );
}
