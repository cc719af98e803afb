import { type ClusterSpec, destroyedUrlProblems } from '../cluster/index.js';
import { publishedUrlsToPlan } from '../operations/deploy/plan-observation.js';
import type { quorateCluster } from '../schema/resources/index.js';
import type { Deployment } from './deployment.js';
import type { PlanOf } from './framework/index.js';
import { isKnownAs, isUnknown } from './protocol/index.js';

type Context = PlanOf<typeof quorateCluster, Deployment>;

/** Warns of URLs in the engine that point to a machine which this plan destroys. */
export async function warnOfDestroyedUrls({ prior, config, provider, warn }: Context): Promise<void> {
  // Terraform plans again during the apply.
  if (prior === null || provider.run.hasApplied) return;
  const { members, hosts } = config;
  const kept = isUnknown(members) ? [] : Object.values(members).map((one) => !isUnknown(one) && one.machine_id);
  const servers = isKnownAs<ClusterSpec['hosts']>(hosts) ? Object.values(hosts ?? {}) : [];
  const destroyed = Object.values(prior.members)
    .filter(({ machine_id }) => !kept.includes(machine_id))
    .map((one) => ({
      ...one,
      serverStays: servers.some(({ node_addresses }) => node_addresses.includes(one.address)),
    }));
  if (destroyed.length === 0) return;
  const environment = provider.environment(prior.environment);
  const current = await provider.observed(environment.name);
  if (!current?.observation) return;
  const urls = await publishedUrlsToPlan(environment, current.spec, current.observation);
  for (const { code, message, fix } of destroyedUrlProblems(prior, urls, destroyed)) warn(`${code}: ${message}`, fix);
}
