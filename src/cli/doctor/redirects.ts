import * as z from 'zod';
import { type Finding, type Surroundings, warn } from './finding.js';

const host = z.object({ listener: z.object({ api_address: z.string().nullish() }).nullish() });
const synthesized = z.object({ locals: z.object({ quorate_hosts: z.array(host) }) });

/** The port of a load balancer that, by the manual, leads to the agents' ports for redirected clients. */
const THROUGH_AGENTS = /:8205$/;

/** Warns of an `api_addr` that leads redirected clients past the agents. Empty for a stack without one. */
export function checkRedirects({ configuration }: Pick<Surroundings, 'configuration'>): readonly Finding[] {
  const hosts = synthesized.safeParse(configuration).data?.locals.quorate_hosts ?? [];
  const addresses = new Set(hosts.flatMap(({ listener }) => listener?.api_address ?? []));
  const urls = [...addresses].filter((address) => address.includes('://') && !THROUGH_AGENTS.test(address));
  if (urls.length === 0) return [];
  return [
    warn(
      'redirects',
      `standbys redirect clients to ${urls.join(', ')}. In an election that Quorate has not planned, a client can get a second redirect there, which the Go client takes for a successful write`,
      "Set each host's `apiAddress` to a name of that server, or to port 8205 of a load balancer that leads to the agents: see docs/guides/client-endpoint.md.",
    ),
  ];
}
