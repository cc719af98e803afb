import 'reflect-metadata';
import { KeyObject, webcrypto } from 'node:crypto';
import * as x509 from '@peculiar/x509';

const DAY_MS = 24 * 3_600_000;
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const PROVIDER = webcrypto as unknown as Parameters<typeof x509.X509CertificateGenerator.create>[1];

/** A certificate and its private key. */
export interface Link {
  readonly name: string;
  readonly keys: webcrypto.CryptoKeyPair;
  readonly pem: string;
  readonly key: string;
}

/** How a certificate differs from a valid root with a new key. */
export interface LinkOptions {
  readonly by?: Link;
  /** Its validity, in days from now. */
  readonly days?: readonly [from: number, to: number];
  readonly keys?: webcrypto.CryptoKeyPair;
  readonly hash?: string;
  readonly extensions?: x509.Extension[];
}

/** Creates the certificate of a server if the name has a dot, or else of a CA. */
export async function link(
  name: string,
  { by, days = [-400, 400], hash = 'SHA-256', ...rest }: LinkOptions = {},
): Promise<Link> {
  const keys = rest.keys ?? (await webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']));
  const usual = name.includes('.')
    ? new x509.SubjectAlternativeNameExtension([{ type: 'dns', value: name }])
    : new x509.BasicConstraintsExtension(true, undefined, true);
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject: `CN=${name}`,
      issuer: `CN=${by?.name ?? name}`,
      publicKey: keys.publicKey,
      signingKey: (by?.keys ?? keys).privateKey,
      signingAlgorithm: { ...ALGORITHM, hash },
      notBefore: new Date(Date.now() + days[0] * DAY_MS),
      notAfter: new Date(Date.now() + days[1] * DAY_MS),
      extensions: rest.extensions ?? [usual],
    },
    PROVIDER,
  );
  const key = KeyObject.from(keys.privateKey).export({ type: 'pkcs8', format: 'pem' }).toString();
  return { name, keys, key, pem: `${certificate.toString('pem')}\n` };
}
