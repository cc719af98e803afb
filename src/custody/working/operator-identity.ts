import { generateKeyPairSync } from 'node:crypto';
import * as z from 'zod';
import { ROLES, type RoleName } from '../roles/role.js';
import type { Signer } from '../signer.js';
import { fingerprintOf } from '../x509/authority.js';
import type { SignedCertificate } from '../x509/end-certificate.js';
import type { WorkingStore } from './working-store.js';

export const operatorIdentity = z.object({
  role: z.enum(ROLES),
  /** PEM. */
  certificate: z.string(),
  /** PKCS #8 in PEM. Secret. */
  key: z.string(),
  /** ISO 8601. */
  not_before: z.string(),
  /** ISO 8601. */
  not_after: z.string(),
  /** Fingerprint of the CA that signed the certificate. */
  issuer: z.string(),
});

/** A certificate with its key, for logging in with one role. */
export type OperatorIdentity = z.infer<typeof operatorIdentity>;

/**
 * Returns the identity for a role. The one in the credential store is used as long as less than half of its lifetime has
 * passed and its CA is trusted; otherwise a new one is made. Two concurrent callers may get different identities, and
 * both work.
 */
export async function operatorIdentityFor(
  role: RoleName,
  working: WorkingStore,
  signer: Signer,
  clock: () => number = Date.now,
): Promise<OperatorIdentity> {
  const name = `identities/${role}`;
  const trusted = (await signer.authorities()).client.map(fingerprintOf);
  const present = await working.read(name, operatorIdentity);
  if (present && trusted.includes(present.issuer) && !isHalfGone(present, clock())) return present;
  const identity = await newIdentity(role, trusted, (publicKey) => signer.signClient(role, publicKey));
  await working.write(name, identity);
  return identity;
}

/**
 * Returns the identity for jobs that plan: the current one while it is usable, by the same rule, otherwise a new one.
 * The caller stores it.
 */
export async function reviewerIdentityFor(
  present: OperatorIdentity | undefined,
  signer: Signer,
  clock: () => number = Date.now,
): Promise<OperatorIdentity> {
  const trusted = (await signer.authorities()).client.map(fingerprintOf);
  // The first trusted CA signs. A certificate of another CA is replaced, because that CA will be removed.
  if (present && trusted[0] === present.issuer && !isHalfGone(present, clock())) return present;
  return await newIdentity('observer', trusted, (publicKey) => signer.signReviewer(publicKey));
}

async function newIdentity(
  role: RoleName,
  trusted: readonly string[],
  sign: (publicKey: string) => Promise<SignedCertificate>,
): Promise<OperatorIdentity> {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const spki = publicKey.export({ type: 'spki', format: 'pem' }).toString();
  const { certificate, not_before, not_after } = await sign(spki);
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
  return { role, certificate, key, not_before, not_after, issuer: trusted[0] ?? '' };
}

function isHalfGone({ not_before, not_after }: OperatorIdentity, now: number): boolean {
  return now >= (Date.parse(not_before) + Date.parse(not_after)) / 2;
}
