import { join } from 'node:path';
import { findBalancer, startBalancer, stopBalancer } from '../../drivers/index.js';
import { PORTS } from '../../schema/index.js';
import { type ConfigOf, quorateLoadBalancer } from '../../schema/resources/index.js';
import { type Deployment, defineResource } from '../deployment.js';
import type { HandlerContext } from '../framework/index.js';
import { assertBalancerUnneeded } from '../stop-guard.js';

type BalancerConfig = ConfigOf<(typeof quorateLoadBalancer)['attributes']>;

/** The environment's load balancer. If it has stopped, it is started again with the targets that it had. */
export const loadBalancer = defineResource(quorateLoadBalancer).handledBy({
  plan: ({ prior, set }) => {
    if (prior === null || prior.status !== 'running') set('status', 'running');
  },
  create: async (ctx) => {
    const { address } = await start(ctx, ctx.config);
    ctx.progress(`load balancer listens on ${address}`);
    return { id: `${ctx.config.environment}-balancer`, address };
  },
  update: async (ctx) => {
    await start(ctx, ctx.config, ctx.prior.address);
    return {};
  },
  read: async ({ provider, prior }) => {
    const { paths, name } = provider.environment(prior.environment);
    const found = await findBalancer(paths.root, name);
    return found && { status: found.state };
  },
  delete: async ({ provider, prior, signal }) => {
    const environment = provider.environment(prior.environment);
    await assertBalancerUnneeded(environment, prior.address);
    await stopBalancer(environment.paths.root, environment.name, signal);
  },
});

async function start(
  { provider, signal }: HandlerContext<Deployment>,
  config: BalancerConfig,
  known?: string,
): Promise<{ address: string }> {
  const { paths, name } = provider.environment(config.environment);
  const program = join(provider.assets, 'balancer.mjs');
  const address = config.bind_address ?? known;
  // A node that has not been restarted with that certificate yet only serves on the port of all nodes.
  const target_ports = config.named ? [PORTS.named, PORTS.api] : [PORTS.api];
  const isUsual = config.port === null && !config.named;
  const options = isUsual ? undefined : { port: config.port ?? PORTS.api, target_ports };
  return await startBalancer({ root: paths.root, environment: name, program, address, options }, signal);
}
