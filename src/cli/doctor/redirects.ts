import * as z from 'zod';
import { engineOptions, redirectProblems } from '../../schema/index.js';
import { type Finding, type Surroundings, warn } from './finding.js';

const host = z.object({ listener: z.object({ api_address: z.string().nullish() }).nullish() });
const withHosts = z.object({ locals: z.object({ quorate_hosts: z.array(host) }) });
const cluster = z.object({ engine_options: z.object({ response_headers: engineOptions.shape.response_headers }) });
const withOptions = z.object({ resource: z.object({ quorate_cluster: z.object({ cluster }) }) });

/** Warns of an `api_addr` that leads redirected clients past the agents. Empty for a stack without one. */
export function checkRedirects({ configuration }: Pick<Surroundings, 'configuration'>): readonly Finding[] {
  const hosts = withHosts.safeParse(configuration).data?.locals.quorate_hosts ?? [];
  const options = withOptions.safeParse(configuration).data?.resource.quorate_cluster.cluster.engine_options;
  const addresses = hosts.map(({ listener }) => listener?.api_address);
  return redirectProblems(addresses, options).map(({ message, fix }) => warn('redirects', message, fix));
}
