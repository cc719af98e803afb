// The CAs that a stack adds to those that outbound connections trust. Node.js reads NODE_EXTRA_CA_CERTS only at its start.
import { readFileSync } from 'node:fs';
import { createSecureContext, rootCertificates, type SecureContext } from 'node:tls';

/** Debian and Ubuntu, the RHEL family, SUSE. */
export const SYSTEM_BUNDLES = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/ca-bundle.pem',
];
const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;

let added: { readonly pem: string; context?: SecureContext } | undefined;

/** Makes outbound connections trust these CAs (PEM) too, in place of those that were added before. */
export function trustCas(pem: string | undefined): void {
  if (added?.pem !== pem) added = pem === undefined ? undefined : { pem };
}

/** PEM; undefined for none. */
export function addedCas(): string | undefined {
  return added?.pem;
}

/** TLS options for an outbound connection that has no CAs of its own. Connections to the cluster never use them. */
export function outboundTrust(): { readonly secureContext?: SecureContext } {
  if (added === undefined) return {};
  added.context ??= createSecureContext({ ca: withUsualCas(added.pem) });
  return { secureContext: added.context };
}

/** The system's CAs (PEM); empty where they are in no known file. */
export function systemCas(): string {
  return SYSTEM_BUNDLES.reduce((found, file) => found || contentOf(file), '');
}

/** These CAs with the public ones, the system's, and those in `NODE_EXTRA_CA_CERTS`, each once. PEM. */
export function withUsualCas(pem: string): string {
  const all = [pem, contentOf(process.env['NODE_EXTRA_CA_CERTS'] ?? ''), systemCas(), ...rootCertificates].join('\n');
  const distinct = new Map(all.match(CERTIFICATE)?.map((one) => [one.replace(/\s/g, ''), `${one}\n`]));
  return [...distinct.values()].join('');
}

function contentOf(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    return '';
  }
}
