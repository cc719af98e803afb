import { createHash, X509Certificate } from 'node:crypto';
import * as z from 'zod';

/** A certificate with its chain, which clients accept only while every certificate in it is valid. Times in ISO 8601. */
export const chainSummary = z.object({
  serial: z.string(),
  not_before: z.string(),
  /** The earliest expiry in the chain. Earlier releases recorded that of the leaf. */
  not_after: z.string(),
  /** Set if that is the expiry of a CA. */
  limited_by: z.object({ subject: z.string(), leaf_not_after: z.string() }).optional(),
  /** SHA-256 of all its certificates; earlier releases did not record it. */
  chain_digest: z.string().optional(),
});
export type ChainSummary = z.infer<typeof chainSummary>;

/** @param chain the leaf first. @throws Error when it is empty */
export function summarizeChain(chain: readonly X509Certificate[]): ChainSummary {
  const [leaf] = chain;
  if (leaf === undefined) throw new Error('there is no certificate in PEM');
  const first = chain.reduce((soonest, one) => (Date.parse(one.validTo) < Date.parse(soonest.validTo) ? one : soonest));
  const iso = (time: string) => new Date(time).toISOString();
  const fingerprints = new Set(chain.map(({ fingerprint256 }) => fingerprint256));
  return {
    serial: leaf.serialNumber,
    not_before: iso(leaf.validFrom),
    not_after: iso(first.validTo),
    ...(first !== leaf && { limited_by: { subject: subjectOf(first), leaf_not_after: iso(leaf.validTo) } }),
    chain_digest: createHash('sha256')
      .update([...fingerprints].join())
      .digest('hex'),
  };
}

/** The time until the chain expires, as a fraction of the leaf's lifetime. @param now milliseconds since the epoch */
export function lifetimeLeft({ not_before, not_after, limited_by }: ChainSummary, now: number): number {
  const lifetime = Date.parse(limited_by?.leaf_not_after ?? not_after) - Date.parse(not_before);
  return Math.max(0, Date.parse(not_after) - now) / lifetime;
}

/** The subject on one line. */
export function subjectOf({ subject = '' }: X509Certificate): string {
  return subject.replaceAll('\n', ', ');
}

/** The certificates in a PEM text, including those from {@link unserved}. */
export function certificatesIn(text: string): X509Certificate[] {
  const blocks = text.match(/-----BEGIN ((?:TRUSTED )?CERTIFICATE)-----[^-]+-----END \1-----/g) ?? [];
  return blocks.map((block) => new X509Certificate(block));
}

/**
 * The certificates of a server's file, the leaf first.
 *
 * @throws Error when the text is cut off, or the leaf is not valid at this time
 */
export function servableChain(text: string, now: number): [X509Certificate, ...X509Certificate[]] {
  const [leaf, ...issuers] = certificatesIn(text);
  if (text.replace(/-----BEGIN ([A-Z\d ]+)-----[^-]+-----END \1-----/g, '').includes('-----B'))
    throw new Error('the certificate file is incomplete');
  if (leaf === undefined) throw new Error('there is no certificate in PEM (ASCII or UTF-8)');
  if (now < Date.parse(leaf.validFrom) || now > Date.parse(leaf.validTo))
    throw new Error(`the certificate is valid only from ${leaf.validFrom} to ${leaf.validTo}`);
  return [leaf, ...issuers];
}

/** A root (PEM) under a label that the engine skips: the agent watches its expiry, and clients are not sent it. */
export function unserved(root: string): string {
  return root.replaceAll(' CERTIFICATE-----', ' TRUSTED CERTIFICATE-----');
}
