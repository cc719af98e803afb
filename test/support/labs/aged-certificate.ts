import 'reflect-metadata';
import { webcrypto } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { BasicConstraintsExtension, SubjectAlternativeNameExtension, X509CertificateGenerator } from '@peculiar/x509';

const DAY_MS = 24 * 3_600_000;
const ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
const PROVIDER = webcrypto as unknown as Parameters<typeof X509CertificateGenerator.create>[1];

/**
 * Writes a certificate of 90 days for this name that ends in ten: `leaf.pem`, `leaf.key`, and its authority `root.pem`.
 */
export async function agedCertificate(dir: string, name: string): Promise<void> {
  const pair = () => webcrypto.subtle.generateKey(ALGORITHM, true, ['sign', 'verify']);
  const [authority, own] = [await pair(), await pair()];
  const validity = { notBefore: new Date(Date.now() - 80 * DAY_MS), notAfter: new Date(Date.now() + 10 * DAY_MS) };
  const root = await X509CertificateGenerator.createSelfSigned(
    {
      name: 'CN=Root',
      keys: authority,
      signingAlgorithm: ALGORITHM,
      ...validity,
      extensions: [new BasicConstraintsExtension(true, undefined, true)],
    },
    PROVIDER,
  );
  const leaf = await X509CertificateGenerator.create(
    {
      subject: `CN=${name}`,
      issuer: root.subject,
      publicKey: own.publicKey,
      signingKey: authority.privateKey,
      signingAlgorithm: ALGORITHM,
      ...validity,
      extensions: [new SubjectAlternativeNameExtension([{ type: 'dns', value: name }])],
    },
    PROVIDER,
  );
  const key = Buffer.from(await webcrypto.subtle.exportKey('pkcs8', own.privateKey)).toString('base64');
  writeFileSync(path.join(dir, 'root.pem'), root.toString('pem'));
  writeFileSync(path.join(dir, 'leaf.pem'), leaf.toString('pem'));
  const pem = `-----BEGIN PRIVATE KEY-----\n${key}\n-----END PRIVATE KEY-----\n`;
  writeFileSync(path.join(dir, 'leaf.key'), pem, { mode: 0o600 });
}
