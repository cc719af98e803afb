// A company's proxy and CAs, which a stack declares once for nodes, service and workstation (decision 094).
import * as z from 'zod';
import { METADATA_ADDRESS } from './machine-paths.js';

/** A proxy through which to reach what is outside of the cluster. It has no login, so nothing in it is secret. */
export const outwardProxy = z.object({
  url: z.string().regex(/^https?:\/\/[\w.-]+(:\d{1,5})?\/?$/, 'expected http://host:port, without a login'),
  /** Names, domains and networks that are reached directly, as `NO_PROXY` has them. */
  except: z.array(z.string().regex(/^[\w.*:/-]+$/, 'expected a name, a domain such as .example.net, or a network')),
});
export type OutwardProxy = z.infer<typeof outwardProxy>;

/** The service on AWS gets them in its user data, which is limited to 16 KiB. */
export const caCertificates = z
  .string()
  .max(12_000, 'expected at most 12,000 characters: list only the private root CAs')
  .regex(
    /^(-----BEGIN CERTIFICATE-----[A-Za-z\d+/=\s]+-----END CERTIFICATE-----\s*)+$/,
    'expected PEM text with only certificates',
  );

export const companyNetwork = z.object({ proxy: outwardProxy.nullish(), ca_certificates: caCertificates.nullish() });
export type CompanyNetwork = z.infer<typeof companyNetwork>;

/**
 * Variables that make a program use the proxy. Loopback and the metadata service are always excepted.
 *
 * @param own the names, addresses and networks of the cluster
 */
export function variablesOfProxy({ url, except }: OutwardProxy, own: readonly string[] = []) {
  const direct = new Set(['localhost', '127.0.0.0/8', METADATA_ADDRESS, ...own, ...except]);
  return { HTTPS_PROXY: url, NO_PROXY: [...direct].join(',') };
}
