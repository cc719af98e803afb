import type { webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import type { Extension, JsonGeneralNames, JsonName } from '@peculiar/x509';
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
        ...(profile.issuerFor ? [await nameConstraints(profile.issuerFor)] : []),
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

const OID = '2.5.29.30';

/**
 * Limits a CA to these DNS names and IP addresses. The extension is critical: software that does not know it rejects
 * the certificate.
 *
 * Go and OpenSSL check every DNS name and IP address in an end certificate against it, for servers and for clients. A
 * permitted DNS name also permits its subdomains. But a certificate without any such name passes, whatever its common
 * name and unit are. So a server that accepts clients by certificates of this CA has to require a DNS name or IP
 * address in them.
 */
async function nameConstraints(names: readonly string[]): Promise<Extension> {
  const [{ Extension }, { AsnConvert }, { GeneralName, GeneralSubtree, GeneralSubtrees, NameConstraints }] =
    await Promise.all([loadX509(), import('@peculiar/asn1-schema'), import('@peculiar/asn1-x509')]);
  const permitted = [...new Set(names)].toSorted().map((name) => {
    const kind = isIP(name);
    const base = kind === 0 ? { dNSName: name } : { iPAddress: `${name}/${kind === 4 ? 32 : 128}` };
    return new GeneralSubtree({ base: new GeneralName(base) });
  });
  const value = AsnConvert.serialize(new NameConstraints({ permittedSubtrees: new GeneralSubtrees(permitted) }));
  return new Extension(OID, true, value);
}

/** Whether this CA certificate (PEM) is limited to exactly these names. */
export async function isBoundTo(certificate: string, names: readonly string[]): Promise<boolean> {
  const { X509Certificate } = await loadX509();
  const found = new X509Certificate(certificate).getExtension(OID);
  if (!found?.critical) return false;
  return Buffer.from(found.value).equals(Buffer.from((await nameConstraints(names)).value));
}
