import { sign, X509Certificate } from 'node:crypto';
import { operatorIdentityFor } from '../../custody/index.js';
import { type Environment, readPlanningAccess } from '../../environment/index.js';
import { QuorateError } from '../../schema/index.js';
import { isDenied } from '../../state/index.js';

/** Signs texts as the operator of one environment. */
export interface EvidenceSigner {
  /** The operator's certificate, PEM. */
  readonly certificate: string;
  /** The environment's CA of operators, which signed it, PEM. */
  readonly authority: string;
  /** SHA-256 of the CA's certificate, as `openssl x509 -fingerprint -sha256` prints it. */
  readonly fingerprint: string;
  /** ECDSA over SHA-256, as `openssl dgst -verify` reads it. */
  readonly sign: (text: string) => Uint8Array;
}

/** Fingerprints of the environment's CAs of operators, also for those who may only plan. */
export async function operatorAuthorities({ signer, store }: Environment): Promise<readonly string[]> {
  const { client } = await signer.authorities().catch(async (error: unknown) => {
    const known = isDenied(error) ? await readPlanningAccess(store) : undefined;
    if (known) return known.authorities;
    throw error;
  });
  return client.map((one) => new X509Certificate(one).fingerprint256);
}

/** @throws QuorateError `QRT-NO-AUTHORITY` before the first deploy, or where this identity may not open the keys */
export async function evidenceSigner({ name, working, signer }: Environment): Promise<EvidenceSigner> {
  const { certificate, key, issuer } = await operatorIdentityFor('operator', working, signer);
  const authority = (await signer.authorities()).client.find(
    (one) => new X509Certificate(one).fingerprint256 === issuer,
  );
  if (authority === undefined) {
    throw new QuorateError(
      'QRT-NO-AUTHORITY',
      `no CA of ${name} issued the operator's certificate`,
      'Run the command again once no rollover of the CAs is in progress.',
    );
  }
  return { certificate, authority, fingerprint: issuer, sign: (text) => sign('sha256', Buffer.from(text), key) };
}
