import type { ClusterSpec } from '../cluster/index.js';
import { assertMayBegin, checkStoreIsKept, type FirstDeploy, isDenied } from '../environment/index.js';
import { reasonOf } from '../schema/index.js';
import type { quorateCluster } from '../schema/resources/index.js';
import type { Deployment } from './deployment.js';
import type { PlanWork } from './framework/index.js';
import { isWhollyKnown } from './protocol/index.js';

type Work = PlanWork<(typeof quorateCluster)['attributes'], Deployment>;

/**
 * Refuses the plan of a first deploy that cannot succeed, before any machine is created for it. Values that are not
 * known yet are checked again before the first node is initialized.
 *
 * @throws QuorateError
 */
export async function checkFirstDeploy({ prior, config, provider, warn }: Work): Promise<void> {
  const { environment, name, engine, custody } = config;
  const stack = { environment, name, engine, custody };
  if (prior !== null) return;
  if (typeof environment === 'string') {
    const elsewhere = provider.elsewhere.has(environment);
    await checkStoreIsKept(provider.environment(environment), { elsewhere, known: false });
  }
  if (!isKnown(stack)) return;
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

function credentialsOf({ seal }: Work['config']): string | undefined {
  const isSeal = (value: typeof seal): value is ClusterSpec['seal'] => isWhollyKnown(value);
  return isSeal(seal) ? seal.options['credentials_id'] : undefined;
}

function storageCredentialsOf({ snapshots }: Work['config']): string | undefined {
  const isSchedule = (value: typeof snapshots): value is ClusterSpec['snapshots'] => isWhollyKnown(value);
  return isSchedule(snapshots) ? snapshots?.storage?.credentials_id : undefined;
}

function isKnown(stack: object): stack is FirstDeploy & { readonly environment: string } {
  return isWhollyKnown(stack);
}
