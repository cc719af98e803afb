import { join } from 'node:path';
import * as z from 'zod';
import { findBalancer, freeBalancerAddress, takenAddressFix } from '../../../../drivers/index.js';
import { isBindable } from '../../../../lib/index.js';
import { PORTS } from '../../../../schema/index.js';
import type { Check } from '../../check.js';
import { ok } from '../../finding.js';
import { failure } from './problems.js';

const balancerBlock = z.object({ bind_address: z.ipv4().optional(), port: z.number().optional() });
const withBalancers = z.object({
  resource: z.object({ quorate_load_balancer: z.record(z.string(), balancerBlock).default({}) }),
});

/** The address of the environment's load balancer is free, or used by that load balancer. */
export const loadBalancer: Check<'project'> = {
  name: 'load balancer',
  observes: 'project',
  async run({ project, environment, configuration }) {
    if (environment === null) return [ok('specify an environment to have its address checked')];
    const stack = withBalancers.safeParse(configuration).data;
    const [declared] = Object.values(stack?.resource.quorate_load_balancer ?? {});
    if (stack && !declared) return [ok()];
    const root = join(project, '.quorate');
    const found = await findBalancer(root, environment);
    const port = (declared ?? found?.record.options)?.port ?? PORTS.api;
    const address =
      declared?.bind_address ??
      found?.record.address ??
      (await freeBalancerAddress({ root, environment, options: { port } }));
    const url = `https://${address}:${port}`;
    const isOwn = found?.record.address === address && found.record.options.port === port;
    if (isOwn && found.state !== 'stopped') return [ok(`${environment} has its load balancer at ${url}`)];
    if (await isBindable(address, [port])) return [ok(`${url} is free`)];
    const message = `${url} is in use, and not by the balancer of ${environment} in this checkout, or this user cannot listen there`;
    return [failure(message, takenAddressFix(port))];
  },
};

export const CHECKS = [loadBalancer];
