import { X509Certificate } from 'node:crypto';
import { textOf } from '../../lib/index.js';
import { certificatesIn, QuorateError, reasonOf, subjectOf, summarizeChain } from '../../schema/index.js';
import { signCertificate } from './end-certificate.js';
import { pathLengthOf } from './extensions.js';
import { clientRejection } from './handshake.js';
import {
  type AuthorityKind,
  ECDSA,
  exportPrivateKey,
  LIFETIME,
  loadX509,
  newKeyPair,
  type SigningAuthority,
} from './keys.js';

/** Extended key usages that nodes need: server and client. An external CA that limits usages has to allow both. */
const NODE_USAGES = ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2'];

/** What an external CA returned for a request. */
export interface SignedCa {
  /** The certificate for the request's key and the certificates above it, in any order. PEM. */
  readonly certificates: string;
  /** Roots that clients already trust. PEM. */
  readonly roots: string;
}

/** Has an external CA certify the key of a request (PKCS #10, PEM) as a CA. */
export type SignCa = (request: string) => Promise<SignedCa>;

/** A CA that an external one certified: its certificate, the intermediates above it, and the root. PEM. */
export interface VouchedAuthority {
  readonly certificate: string;
  readonly chain: string;
  readonly anchor: string;
}

/** Returns certificates as PEM text, from PEM or from a single one in DER. */
export function certificatesOf(bytes: Uint8Array): string {
  // These are the first bytes of a certificate in DER. PEM is text and begins otherwise.
  const isDer = bytes[0] === 0x30 && bytes[1] === 0x82;
  return isDer ? pem(new X509Certificate(bytes)) : textOf(bytes, 'the PEM of the certificates');
}

/** Requests a certificate for the server CA, and accepts it only if nodes and clients can use it. */
export async function vouched(
  kind: AuthorityKind,
  environment: string,
  signer: Pick<SigningAuthority, 'keys' | 'crypto'>,
  vouch: SignCa,
  now: number,
): Promise<VouchedAuthority> {
  const name = `Quorate ${environment} ${kind} authority`;
  const request = await requestOf(name, signer);
  const refuse = (reason: string, cause?: unknown) => refused(environment, reason, cause);
  const { certificates, roots } = await vouch(request).catch((error: unknown) => {
    throw error instanceof QuorateError ? error : refuse(reasonOf(error), error);
  });
  const [given, trusted] = [certificatesIn(certificates), certificatesIn(roots)];
  const own = await publicKeyIn(request);
  const certificate = given.find(({ publicKey }) => publicKey.export({ type: 'spki', format: 'der' }).equals(own));
  if (certificate === undefined) throw refuse('it returned no certificate for the key of the request');
  const path = pathToRoot(certificate, given, trusted, now);
  if (path === undefined) throw refuse(`'${certificate.subject}' does not chain to any of the specified roots`);
  const [, ...above] = path;
  const anchor = above.pop();
  if (anchor === undefined) throw refuse('the certificate is a root itself');
  if (!certificate.ca || (await roomBelow(path.map(String))) < 0) throw refuse('it may not sign certificates of nodes');
  if ([certificate, ...above].some(({ keyUsage }) => keyUsage && !NODE_USAGES.every((one) => keyUsage.includes(one)))) {
    throw refuse('its extended key usages lack server or client authentication');
  }
  const { not_after, limited_by } = summarizeChain(path);
  if (Date.parse(not_after) - now < LIFETIME.server) {
    const which = limited_by ? `'${limited_by.subject}' in its chain` : 'it';
    throw refuse(`${which} expires on ${not_after}, sooner than a certificate of a node would`);
  }
  const accepted = { certificate: pem(certificate), chain: above.map(pem).join(''), anchor: pem(anchor) };
  const rejection = invalidAt(path, Math.max(now, Date.now())) ?? (await trialRejection(accepted, signer, now));
  if (rejection) throw refuse(`clients would reject the certificates of nodes: ${rejection}`);
  return accepted;
}

/** Signs a throwaway certificate for names that every node has, and shows it to a client. */
async function trialRejection(
  { certificate, chain, anchor }: VouchedAuthority,
  signer: Pick<SigningAuthority, 'keys' | 'crypto'>,
  now: number,
): Promise<string | null> {
  const keys = await newKeyPair();
  const trial = await signCertificate(
    { ...signer, certificate, chainTail: certificate + chain },
    keys.publicKey,
    {
      subject: [{ CN: ['localhost'] }],
      names: [
        { type: 'dns', value: 'localhost' },
        { type: 'ip', value: '127.0.0.1' },
      ],
      usages: ['serverAuth'],
      lifetime: LIFETIME.client,
    },
    now,
  );
  return await clientRejection(exportPrivateKey(keys), trial.certificate, anchor);
}

/** The clock of a CA that has just issued a certificate may be ahead by this much. */
const TOLERATED_SKEW_MS = 60_000;

/** Names a certificate of the path that is not valid at this time; null if all are. */
export function invalidAt(path: readonly X509Certificate[], now: number): string | null {
  const one = path.find(
    ({ validFrom, validTo }) => Date.parse(validFrom) > now + TOLERATED_SKEW_MS || Date.parse(validTo) <= now,
  );
  return one ? `'${subjectOf(one)}' is valid from ${one.validFrom} to ${one.validTo}, which is not now` : null;
}

/**
 * The certificate and those above it, up to one of the roots; undefined when none of them is above it. A renewed or
 * cross-signed CA gives several paths: this is the valid one that lasts longest.
 */
export function pathToRoot(
  certificate: X509Certificate,
  given: readonly X509Certificate[],
  roots: readonly X509Certificate[],
  now: number,
): X509Certificate[] | undefined {
  if (isRoot(certificate, roots)) return [certificate];
  const others = given.filter(({ raw }) => !raw.equals(certificate.raw));
  const end = (path: readonly X509Certificate[]) =>
    invalidAt(path, now) ? 0 : Date.parse(summarizeChain(path).not_after);
  const [best] = [...roots, ...others]
    .filter((one) => certificate.checkIssued(one) && certificate.verify(one.publicKey))
    .map((issuer) => pathToRoot(issuer, others, roots, now))
    .flatMap((above) => (above ? [[certificate, ...above]] : []))
    .toSorted((a, b) => end(b) - end(a));
  return best;
}

/**
 * How many levels of CAs are allowed between the first certificate of this path and end certificates. The path leads up
 * to a root (PEM), and each certificate in it may set a limit.
 */
export async function roomBelow(path: readonly string[]): Promise<number> {
  const limits = await Promise.all(path.map(pathLengthOf));
  return Math.min(...limits.map((limit, depth) => (limit ?? Number.POSITIVE_INFINITY) - depth));
}

async function requestOf(name: string, { keys, crypto }: Pick<SigningAuthority, 'keys' | 'crypto'>): Promise<string> {
  const x509 = await loadX509();
  const request = await x509.Pkcs10CertificateRequestGenerator.create(
    {
      name: [{ CN: [name] }],
      keys,
      signingAlgorithm: ECDSA,
      extensions: [
        new x509.BasicConstraintsExtension(true, 1, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      ],
    },
    crypto,
  );
  return `${request.toString('pem')}\n`;
}

async function publicKeyIn(request: string): Promise<Buffer> {
  const x509 = await loadX509();
  return Buffer.from(new x509.Pkcs10CertificateRequest(request).publicKey.rawData);
}

function isRoot(one: X509Certificate, roots: readonly X509Certificate[]): boolean {
  return roots.some(({ raw }) => raw.equals(one.raw));
}

export function pem(certificate: X509Certificate): string {
  return `${certificate.toString().trim()}\n`;
}

function refused(environment: string, reason: string, cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-AUTHORITY',
    `the external CA did not certify the CA of ${environment}: ${reason}`,
    'Return a CA certificate for this key (basicConstraints CA:true, pathlen 1 for renewals by the engine), followed by its chain to a specified root. It has to be valid for at least 90 days. If it lists key usages, they have to include servers and clients. Nothing was created.',
    { cause },
  );
}
