import { KeyObject } from 'node:crypto';
import type { EnrolledIdentity, Signer } from '../../../src/custody/index.js';
import { signCertificate } from '../../../src/custody/x509/end-certificate.js';
import { certificateRequest } from './request.js';

/**
 * The stolen CA for renewals. An attacker can sign with its key, without the engine's PKI roles that limit what is
 * signed.
 */
export interface StolenIssuer {
  /** PEM. */
  readonly certificate: string;
  /**
   * Signs a certificate with these DNS names and IP addresses. Returns it with its key and the CA's certificate. PEM.
   */
  forge(
    commonName: string,
    names: readonly { readonly type: 'dns' | 'ip'; readonly value: string }[],
  ): Promise<{ readonly certificate: string; readonly key: string }>;
}

/** The CA for renewals of a cluster with these nodes, as an attacker could read it from the engine's storage. */
export async function stolenIssuer(signer: Signer, nodes: readonly EnrolledIdentity[]): Promise<StolenIssuer> {
  const { csr, keys } = await certificateRequest();
  const { certificate } = await signer.signIssuer(csr, nodes);
  return {
    certificate,
    forge: async (commonName, names) => {
      const own = (await certificateRequest()).keys;
      const forged = await signCertificate(
        { certificate, keys },
        own.publicKey,
        {
          subject: [{ CN: [commonName] }, { OU: ['quorate node'] }],
          names: [...names],
          usages: ['serverAuth', 'clientAuth'],
          lifetime: 3600_000,
        },
        Date.now(),
      );
      const key = KeyObject.from(own.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString();
      return { certificate: `${forged.certificate}${certificate}`, key };
    },
  };
}
