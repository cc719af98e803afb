import { createPrivateKey, createPublicKey, KeyObject, randomBytes, webcrypto } from 'node:crypto';

const DAY = 24 * 3_600_000;

/** Milliseconds by which certificates are backdated, because the clock of a machine that just booted may be behind. */
const BACKDATE = 5 * 60_000;

/**
 * Lifetimes in milliseconds. The CAs live much longer than the certificates that they sign, and are replaced by a
 * rollover. The key of `issuer` is in the engine's storage: an attacker who had root on a node may be able to use it
 * until it expires.
 */
export const LIFETIME = {
  authority: 3650 * DAY,
  issuer: 365 * DAY,
  server: 90 * DAY,
  client: DAY,
  reviewer: 90 * DAY,
} as const;

/** The type of all keys that Quorate creates. Go, OpenSSL and Node.js all support it. */
export const ECDSA = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

export interface KeyPair {
  readonly privateKey: webcrypto.CryptoKey;
  readonly publicKey: webcrypto.CryptoKey;
}

export async function newKeyPair(): Promise<KeyPair> {
  return webcrypto.subtle.generateKey(ECDSA, true, ['sign', 'verify']);
}

/** PKCS #8 in PEM, unencrypted. For stores that only their owner can open. */
export function exportPrivateKey({ privateKey }: KeyPair): string {
  return KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }).toString();
}

export async function importKeyPair(pem: string): Promise<KeyPair> {
  const key = createPrivateKey(pem);
  const pkcs8 = key.export({ type: 'pkcs8', format: 'der' });
  return {
    privateKey: await webcrypto.subtle.importKey('pkcs8', pkcs8, ECDSA, false, ['sign']),
    publicKey: await importPublicKey(createPublicKey(key).export({ type: 'spki', format: 'der' })),
  };
}

export async function importPublicKey(spki: Uint8Array): Promise<webcrypto.CryptoKey> {
  return webcrypto.subtle.importKey('spki', spki, ECDSA, true, ['verify']);
}

/** Loads the X.509 library on demand, because it is large and most commands sign nothing. */
export async function loadX509(): Promise<typeof import('@peculiar/x509')> {
  await import('reflect-metadata');
  return import('@peculiar/x509');
}

/** A random positive serial of 16 bytes. It has no leading zero, so that all programs print the same digits. */
export function newSerial(): string {
  const bytes = randomBytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes.toString('hex');
}

/** Kind of CA: `server` signs certificates of nodes, `client` those of operators. */
export type AuthorityKind = 'server' | 'client';

/** A CA that is ready to sign. `crypto` is set if its key is not in memory. */
export interface SigningAuthority {
  /** PEM. */
  readonly certificate: string;
  /**
   * Certificates (PEM) to deliver with each signed one, so that clients which know only the root can verify it.
   * @default '': the CA is a root itself
   */
  readonly chainTail?: string;
  readonly keys: KeyPair;
  readonly crypto?: webcrypto.Crypto;
}

/** Validity that begins a little before now. Certificates have a resolution of one second. */
export function validity(lifetime: number, now: number): { notBefore: Date; notAfter: Date } {
  const second = Math.floor(now / 1000) * 1000;
  return { notBefore: new Date(second - BACKDATE), notAfter: new Date(second + lifetime) };
}
