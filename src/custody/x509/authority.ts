import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { certificatesIn } from '../../schema/index.js';
import { roomBelow, type SignCa, type VouchedAuthority, vouched } from './issued-chain.js';
import {
  type AuthorityKind,
  ECDSA,
  exportPrivateKey,
  importKeyPair,
  LIFETIME,
  loadX509,
  newKeyPair,
  newSerial,
  type SigningAuthority,
  validity,
} from './keys.js';

/** A CA's certificate and the certificates above it. PEM. */
export const authorityCertificate = z.object({
  certificate: z.string(),
  /** The intermediate certificates between the CA and its root; empty if the CA is a root itself. */
  chain: z.string(),
  /** The external root above the CA; null if the CA is a root itself. */
  anchor: z.string().nullable(),
});
type AuthorityCertificate = z.infer<typeof authorityCertificate>;

/** A CA with its private key, as the file signer stores it. PEM. */
export const storedAuthority = authorityCertificate.extend({ key: z.string() });
export type StoredAuthority = z.infer<typeof storedAuthority>;

/** Creates a CA whose key is stored with its certificate. */
export async function createAuthority(
  kind: AuthorityKind,
  environment: string,
  now = Date.now(),
  vouch?: SignCa,
): Promise<StoredAuthority> {
  const keys = await newKeyPair();
  return { ...(await certified(kind, environment, { keys }, now, vouch)), key: exportPrivateKey(keys) };
}

/** Certifies a CA: by itself, or by an external CA if `vouch` is given. */
export async function certified(
  kind: AuthorityKind,
  environment: string,
  signer: Pick<SigningAuthority, 'keys' | 'crypto'>,
  now: number,
  vouch?: SignCa,
): Promise<AuthorityCertificate | VouchedAuthority> {
  if (vouch) return await vouched(kind, environment, signer, vouch, now);
  return { certificate: await certify(kind, environment, signer, now), chain: '', anchor: null };
}

/**
 * Creates the self-signed certificate of a CA, in PEM. Below the server CA there can be one level of further CAs, with
 * which nodes renew their certificates. The client CA signs end certificates only, and can never certify a server.
 * There are no name constraints: they would fix addresses and the load balancer's name for the ten years of the CA, and
 * the signer chooses all names in a certificate anyway.
 */
async function certify(
  kind: AuthorityKind,
  environment: string,
  { keys, crypto }: Pick<SigningAuthority, 'keys' | 'crypto'>,
  now: number,
): Promise<string> {
  const x509 = await loadX509();
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  const certificate = await x509.X509CertificateGenerator.createSelfSigned(
    {
      name: [{ CN: [`Quorate ${environment} ${kind} authority`] }],
      serialNumber: newSerial(),
      ...validity(LIFETIME.authority, now),
      keys,
      signingAlgorithm: ECDSA,
      extensions: [
        new x509.BasicConstraintsExtension(true, kind === 'server' ? 1 : 0, true),
        new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
        // Nodes are clients, too: they connect to each other and log in.
        new x509.ExtendedKeyUsageExtension(kind === 'server' ? [serverAuth, clientAuth] : [clientAuth]),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      ],
    },
    crypto,
  );
  return `${certificate.toString('pem')}\n`;
}

/** Whether the certificates that this CA signs may belong to CAs. */
export async function mayHaveIssuers({ certificate, chain, anchor }: AuthorityCertificate): Promise<boolean> {
  return (await roomBelow(certificatesIn(`${certificate}${chain}${anchor ?? ''}`).map(String))) > 0;
}

/** Certificates that are delivered with each certificate that this CA signs. */
export function chainTailOf({ certificate, chain, anchor }: AuthorityCertificate): string {
  return anchor === null ? '' : `${certificate}${chain}`;
}

/** SHA-256 of a CA's certificate, which identifies the CA in records. */
export function fingerprintOf(certificate: string): string {
  return new X509Certificate(certificate).fingerprint256;
}

/** Loads a CA from the credential store, ready to sign. */
export async function opened({ key, ...authority }: StoredAuthority): Promise<SigningAuthority> {
  return { certificate: authority.certificate, chainTail: chainTailOf(authority), keys: await importKeyPair(key) };
}

/** A self-signed certificate with its key. PEM. */
interface SelfSigned {
  readonly certificate: string;
  readonly key: string;
}

/** Creates a certificate for a temporary server or client at this address, which one process starts for its own use. */
export async function selfSigned(name: string, address: string, lifetimeMs: number): Promise<SelfSigned> {
  const x509 = await loadX509();
  const keys = await newKeyPair();
  const now = Date.now();
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [name] }],
    serialNumber: newSerial(),
    notBefore: new Date(now - 300_000),
    notAfter: new Date(now + lifetimeMs),
    keys,
    signingAlgorithm: ECDSA,
    extensions: [
      new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.serverAuth, x509.ExtendedKeyUsage.clientAuth]),
      new x509.SubjectAlternativeNameExtension([{ type: 'ip', value: address }]),
    ],
  });
  return { certificate: `${certificate.toString('pem')}\n`, key: exportPrivateKey(keys) };
}
