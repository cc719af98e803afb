// Extensions that Node.js does not expose. Every `status` reads them, so the large X.509 library is not loaded here.
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { Extension } from '@peculiar/asn1-x509';

export const NAME_CONSTRAINTS = '2.5.29.30';
const BASIC_CONSTRAINTS = '2.5.29.19';

const loadAsn1 = () => Promise.all([import('@peculiar/asn1-schema'), import('@peculiar/asn1-x509')]);

async function extensionOf(pem: string, oid: string): Promise<Extension | undefined> {
  const [{ AsnConvert }, { Certificate }] = await loadAsn1();
  const { extensions } = AsnConvert.parse(new X509Certificate(pem).raw, Certificate).tbsCertificate;
  return extensions?.find(({ extnID }) => extnID === oid);
}

/** How many CAs may follow this CA certificate (PEM); undefined without a limit. */
export async function pathLengthOf(pem: string): Promise<number | undefined> {
  const [{ AsnConvert }, { BasicConstraints }] = await loadAsn1();
  const found = await extensionOf(pem, BASIC_CONSTRAINTS);
  return found && AsnConvert.parse(found.extnValue, BasicConstraints).pathLenConstraint;
}

/**
 * Limits a CA to these DNS names and IP addresses. The extension is critical: software that does not know it rejects
 * the certificate.
 *
 * Go and OpenSSL check every DNS name and IP address in an end certificate against it, for servers and for clients. A
 * permitted DNS name also permits its subdomains. But a certificate without any such name passes, whatever its common
 * name and unit are. So a server that accepts clients by certificates of this CA has to require a DNS name or IP
 * address in them.
 */
export async function nameConstraints(names: readonly string[]): Promise<ArrayBuffer> {
  const [{ AsnConvert }, { GeneralName, GeneralSubtree, GeneralSubtrees, NameConstraints }] = await loadAsn1();
  const permitted = [...new Set(names)].toSorted().map((name) => {
    const kind = isIP(name);
    const base = kind === 0 ? { dNSName: name } : { iPAddress: `${name}/${kind === 4 ? 32 : 128}` };
    return new GeneralSubtree({ base: new GeneralName(base) });
  });
  return AsnConvert.serialize(new NameConstraints({ permittedSubtrees: new GeneralSubtrees(permitted) }));
}

/** Whether this CA certificate (PEM) is limited to exactly these names. */
export async function isBoundTo(certificate: string, names: readonly string[]): Promise<boolean> {
  const found = await extensionOf(certificate, NAME_CONSTRAINTS);
  if (!found?.critical) return false;
  return Buffer.from(found.extnValue.buffer).equals(Buffer.from(await nameConstraints(names)));
}
