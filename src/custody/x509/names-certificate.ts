import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import {
  type ChainSummary,
  type ClientListener,
  type ClientTls,
  certificatesIn,
  ipOf,
  reasonOf,
  summarizeChain,
} from '../../schema/index.js';
import { clientRejection } from './handshake.js';
import { invalidAt, pathToRoot, pem } from './issued-chain.js';
import { ECDSA, exportPrivateKey, loadX509, newKeyPair } from './keys.js';

/** A certificate for names of the user's own, as another CA issued it. All texts are PEM. */
export interface NamesCertificate {
  /** PKCS #8, unencrypted. */
  readonly key: string;
  /** The certificate, followed by those between it and the root. */
  readonly certificate: string;
  /** The root that clients trust. */
  readonly anchor: string;
}

/** What was given for these names, in any order and with anything beside it. */
export interface GivenCertificate {
  readonly key: string;
  readonly certificates: string;
  readonly roots: string;
}

const SERVER_USAGE = '1.3.6.1.5.5.7.3.1';

/** A new key, and a request (PKCS #10, PEM) for a certificate of these names. */
export async function requestForNames(
  names: readonly string[],
): Promise<{ readonly key: string; readonly request: string }> {
  const x509 = await loadX509();
  const keys = await newKeyPair();
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: [{ CN: [names[0] ?? ''] }],
    keys,
    signingAlgorithm: ECDSA,
    extensions: [
      new x509.SubjectAlternativeNameExtension(
        names.map((value) => ({ type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const), value })),
      ),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([SERVER_USAGE]),
    ],
  });
  return { key: exportPrivateKey(keys), request: `${request.toString('pem')}\n` };
}

/**
 * Accepts a certificate only if clients that trust one of the roots would accept a server of these names with it.
 *
 * @throws Error that says in a few words what is wrong; it never quotes the key
 */
export async function acceptableFor(
  names: readonly string[],
  { key, certificates, roots }: GivenCertificate,
  now: number,
): Promise<NamesCertificate> {
  const own = privateKeyOf(key);
  const given = certificatesIn(certificates);
  const certificate = given.find((one) => one.checkPrivateKey(own));
  if (certificate === undefined) {
    throw new Error(given.length === 0 ? 'there is no certificate in PEM' : 'no certificate matches the private key');
  }
  assertIssuedFor(certificate, names);
  const path = trustedPath(certificate, given, roots, now);
  const anchor = path.length > 1 ? path.pop() : certificate;
  const accepted = {
    key: own.export({ type: 'pkcs8', format: 'pem' }).toString(),
    certificate: path.map(pem).join(''),
    anchor: pem(anchor ?? certificate),
  };
  const rejection = await clientRejection(accepted.key, accepted.certificate, accepted.anchor);
  if (rejection) throw new Error(`a TLS client rejects the certificate or its chain: ${rejection}`);
  return accepted;
}

/** A node that serves the certificate of its server. */
export interface ServerListener {
  /** The node's address. */
  readonly address: string;
  readonly listener: ClientListener;
  readonly expected: ClientTls | null;
}

/** Why clients would reject this chain at the node, also after a redirect; null for no reason. */
export function rejectionByClients(
  chain: readonly X509Certificate[],
  { address, listener, expected }: ServerListener,
  now: number,
): string | null {
  const [leaf] = chain;
  if (leaf === undefined) return 'there is no certificate in PEM';
  // A URL may be that of a proxy with its own certificate.
  const redirected = [listener.api_address ?? ipOf(address)].filter((name) => !name.includes('://'));
  try {
    assertIssuedFor(leaf, [...new Set([...(expected?.names ?? []), ...redirected])]);
    if (expected?.roots) trustedPath(leaf, chain, expected.roots, now);
    return null;
  } catch (error) {
    return `${reasonOf(error)} (its names: ${leaf.subjectAltName ?? 'none'})`;
  }
}

function assertIssuedFor(certificate: X509Certificate, names: readonly string[]): void {
  const lacking = namesLacking(certificate, names);
  if (lacking.length > 0) throw new Error(`the certificate is not for ${lacking.join(', ')}`);
  if (certificate.keyUsage && !certificate.keyUsage.includes(SERVER_USAGE)) {
    throw new Error('the certificate is not for servers (extended key usage)');
  }
}

function trustedPath(certificate: X509Certificate, given: readonly X509Certificate[], roots: string, now: number) {
  const path = pathToRoot(certificate, given, certificatesIn(roots), now);
  if (path === undefined) throw new Error(`no chain leads from '${certificate.issuer}' to a root that clients trust`);
  const invalid = invalidAt(path, now);
  if (invalid) throw new Error(invalid);
  return path;
}

/** The certificate with its chain, up to and including the root. */
export function chainOf({ certificate, anchor }: NamesCertificate): ChainSummary {
  return summarizeChain(certificatesIn(certificate + anchor));
}

/** The names that the certificate (PEM) does not carry. */
export function namesLacking(certificate: X509Certificate | string, names: readonly string[]): readonly string[] {
  const parsed = typeof certificate === 'string' ? new X509Certificate(certificate) : certificate;
  return names.filter((name) =>
    isIP(name) === 0 ? !parsed.checkHost(name, { subject: 'never', partialWildcards: false }) : !parsed.checkIP(name),
  );
}

function privateKeyOf(key: string): KeyObject {
  try {
    return createPrivateKey(key);
  } catch (error) {
    throw new Error(`the private key cannot be read, expected PEM without a passphrase: ${reasonOf(error)}`);
  }
}
