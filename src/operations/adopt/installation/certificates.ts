import { X509Certificate } from 'node:crypto';
import { posix } from 'node:path';
import { rootCertificates } from 'node:tls';
import type { HostShell } from '../../../drivers/index.js';
import { quotedWord } from '../../../lib/index.js';

/** Where administrators add their own CAs on Debian and on Red Hat. */
const LOCAL_CAS =
  '/usr/local/share/ca-certificates/* /usr/local/share/ca-certificates/*/* /etc/pki/ca-trust/source/anchors/*';

/**
 * A listener's certificate, followed by those of its CAs that are found on the server. Private keys stay there, also
 * if they share a file with a certificate.
 *
 * @param caFiles files that the configuration names as CAs
 * @returns none if the file has no certificate
 */
export async function readChain(shell: HostShell, certFile: string, caFiles: readonly string[]) {
  const script = `show() { [ ! -f "$1" ] || head -c 1M "$1" | sed -n '/-BEGIN CERTIFICATE-/,/-END CERTIFICATE-/p'; }
show ${quotedWord(certFile)} | grep . || exit 0
for file in ${caFiles.map(quotedWord).join(' ')} ${quotedWord(posix.dirname(certFile))}/* ${LOCAL_CAS}; do show "$file"; done`;
  const blocks = (await shell.run('read its certificates', script)).match(
    /-+BEGIN CERTIFICATE-+[^-]+-+END CERTIFICATE-{5}/g,
  );
  const all = [...new Set(blocks)].flatMap(parsed);
  const chain = all.slice(0, 1);
  for (const last of chain) {
    const issuer = all.find((one) => !chain.includes(one) && isIssuedBy(last, one));
    if (issuer) chain.push(issuer);
  }
  return chain;
}

function parsed(pem: string): X509Certificate[] {
  try {
    return [new X509Certificate(pem)];
  } catch {
    return [];
  }
}

function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.issuer === issuer.subject && certificate.verify(issuer.publicKey);
}

/** What clients have to trust (PEM); null for a public CA, and if the chain has no CA. */
export function privateRootOf(chain: readonly X509Certificate[]): string | null {
  const top = chain.at(-1);
  if (top === undefined || (chain.length === 1 && !isIssuedBy(top, top))) return null;
  return rootCertificates.flatMap(parsed).some((root) => isIssuedBy(top, root)) ? null : top.toString();
}

/** Its DNS names and IPv4 addresses. */
export function namesIn({ subjectAltName = '' }: X509Certificate): string[] {
  return subjectAltName.split(', ').flatMap((entry) => /^(?:DNS|IP Address):([\w*.-]+)$/.exec(entry)?.[1] ?? []);
}
