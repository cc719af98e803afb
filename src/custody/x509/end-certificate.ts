import type { webcrypto } from 'node:crypto';
import type { JsonGeneralNames, JsonName } from '@peculiar/x509';
import { NAME_CONSTRAINTS, nameConstraints } from './extensions.js';
import { ECDSA, loadX509, newSerial, type SigningAuthority, validity } from './keys.js';

/** A signed certificate (PEM), followed by its intermediate certificates if the CA is not a root. */
export interface SignedCertificate {
  readonly certificate: string;
  /** Hexadecimal. */
  readonly serial: string;
  /** ISO 8601. */
  readonly not_before: string;
  /** ISO 8601. */
  readonly not_after: string;
}

/** The content of a certificate. Only the public key comes from the requester. */
interface CertificateProfile {
  readonly subject: JsonName;
  readonly names: JsonGeneralNames;
  readonly usages: ReadonlyArray<'serverAuth' | 'clientAuth'>;
  /** Milliseconds. */
  readonly lifetime: number;
  /**
   * Makes this the certificate of a CA that can sign end certificates, for these DNS names and IP addresses only.
   * @default it is an end certificate
   */
  readonly issuerFor?: readonly string[];
}

export async function signCertificate(
  { certificate: issuing, chainTail = '', keys: signer, crypto }: SigningAuthority,
  publicKey: webcrypto.CryptoKey,
  profile: CertificateProfile,
  now: number,
): Promise<SignedCertificate> {
  const x509 = await loadX509();
  const issuer = new x509.X509Certificate(issuing);
  const serial = newSerial();
  const { keyCertSign, cRLSign, digitalSignature } = x509.KeyUsageFlags;
  const { notBefore, notAfter: wanted } = validity(profile.lifetime, now);
  // A CA that another one certified may expire before the certificate would.
  const notAfter = new Date(Math.min(wanted.getTime(), issuer.notAfter.getTime()));
  const identifier = issuer.getExtension(x509.SubjectKeyIdentifierExtension);
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject: profile.subject,
      // Copied byte for byte, because that is how issuer names are compared.
      issuer: issuer.subjectName,
      serialNumber: serial,
      notBefore,
      notAfter,
      publicKey,
      signingKey: signer.privateKey,
      signingAlgorithm: ECDSA,
      extensions: [
        profile.issuerFor
          ? new x509.BasicConstraintsExtension(true, 0, true)
          : new x509.BasicConstraintsExtension(false, undefined, true),
        new x509.KeyUsagesExtension(profile.issuerFor ? keyCertSign | cRLSign : digitalSignature, true),
        new x509.ExtendedKeyUsageExtension(profile.usages.map((usage) => x509.ExtendedKeyUsage[usage])),
        await x509.SubjectKeyIdentifierExtension.create(publicKey),
        identifier
          ? new x509.AuthorityKeyIdentifierExtension(identifier.keyId)
          : await x509.AuthorityKeyIdentifierExtension.create(signer.publicKey),
        ...(profile.issuerFor
          ? [new x509.Extension(NAME_CONSTRAINTS, true, await nameConstraints(profile.issuerFor))]
          : []),
        ...(profile.names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(profile.names)]),
      ],
    },
    crypto,
  );
  return {
    certificate: `${certificate.toString('pem')}\n${profile.issuerFor ? '' : chainTail}`,
    serial,
    not_before: notBefore.toISOString(),
    not_after: notAfter.toISOString(),
  };
}
