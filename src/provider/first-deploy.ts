import * as z from 'zod';
import type { ClusterSpec } from '../cluster/index.js';
import { assertNotRunning, type Endpoint } from '../operations/deploy/existing-cluster.js';
import { assertMayBegin, type FirstDeploy } from '../operations/deploy/first-deploy.js';
import { checkStoreIsDurable } from '../operations/deploy/store-check.js';
import { PORTS, reasonOf } from '../schema/index.js';
import type { quorateCluster } from '../schema/resources/index.js';
import { isDenied } from '../state/index.js';
import type { Deployment } from './deployment.js';
import type { PlanOf } from './framework/index.js';
import { isKnownAs, isUnknown, isWhollyKnown } from './protocol/index.js';

type Context = PlanOf<typeof quorateCluster, Deployment>;

/**
 * Refuses the plan of a first deploy that cannot succeed, before any machine is created for it. Values that are not
 * known yet are checked again before the first node is initialized.
 *
 * @throws QuorateError
 */
export async function checkFirstDeploy({ prior, config, provider, warn }: Context): Promise<void> {
  const { environment, name, engine, custody } = config;
  const stack = { environment, name, engine, custody };
  if (prior !== null) return;
  if (typeof environment === 'string') {
    const elsewhere = provider.elsewhere.has(environment);
    await checkStoreIsDurable(provider.environment(environment), { elsewhere, known: false });
    await assertNotRunning(
      provider.environment(environment),
      endpointOf(config, provider.hasVirtualIp.get(environment)),
    );
  }
  if (!isKnownAs<FirstDeploy & { readonly environment: string }>(stack)) return;
  try {
    const credentials = { credentialsId: credentialsOf(config), storageCredentialsId: storageCredentialsOf(config) };
    await assertMayBegin(provider.environment(stack.environment), { ...stack, ...credentials });
  } catch (error) {
    if (!isDenied(error)) throw error;
    warn(
      `this identity may plan the first deploy of ${stack.environment}, but not apply it`,
      `It may not open the store that keys are kept in, so whether a deploy can begin was not checked: ${reasonOf(error)}`,
    );
  }
}

/** @param isVirtual undefined where the platform creates the endpoint */
function endpointOf(
  { balancer_address: host, port, standby_of }: Context['config'],
  isVirtual?: boolean,
): Endpoint | null {
  if (isVirtual === undefined || typeof host !== 'string' || isUnknown(port) || standby_of !== null) return null;
  return { host, port: port ?? PORTS.api, isVirtual };
}

const seed = z.looseObject({ virtual_ip: z.unknown().optional(), balancer: z.unknown().optional() });

/** Notes how clients will reach the cluster, from the JSON that a planned machine boots with. */
export function noteEndpoint(provider: Deployment, environment: unknown, json: unknown): void {
  if (typeof environment !== 'string' || typeof json !== 'string') return;
  try {
    const { virtual_ip, balancer } = seed.parse(JSON.parse(json));
    if (!balancer) provider.hasVirtualIp.set(environment, Boolean(virtual_ip));
  } catch {
    // The machine's create reports what is wrong with it.
  }
}

function credentialsOf({ seal }: Context['config']): string | undefined {
  const isSeal = (value: typeof seal): value is ClusterSpec['seal'] => isWhollyKnown(value);
  return isSeal(seal) ? seal.options['credentials_id'] : undefined;
}

function storageCredentialsOf({ snapshots }: Context['config']): string | undefined {
  const isSchedule = (value: typeof snapshots): value is ClusterSpec['snapshots'] => isWhollyKnown(value);
  return isSchedule(snapshots) ? snapshots?.storage?.credentials_id : undefined;
}
