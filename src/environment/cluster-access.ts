import { dirname } from 'node:path';
import {
  type ClusterAccess,
  type ClusterSpec,
  keysState,
  Logins,
  type Observation,
  type OperationState,
  OpStateStore,
  observeWithRetry,
  type PublishedUrls,
  readPublishedUrls,
  readSpec,
  type SealableNamespace,
  SettingsCheck,
  sealableNamespaces,
} from '../cluster/index.js';
import { bundle, operatorIdentityFor, type RoleName, SealedStore } from '../custody/index.js';
import { slownessOf } from '../schema/index.js';
import { clusterPlatform } from './cluster-platform.js';
import { dialOf } from './endpoint.js';
import type { Environment } from './environment.js';
import { hookRunner } from './hook.js';

/** A cluster's name, and the settings that say how long to wait for its engines. */
type Named = Pick<ClusterSpec, 'name'> & Partial<Pick<ClusterSpec, 'settings'>>;

/** Opens what is needed to work on the environment's cluster. Close its logins after use. */
export function clusterAccess(environment: Environment, { name, settings }: Named): ClusterAccess {
  const { store, working, signer, snapshots } = environment;
  const sealed = new SealedStore(store, name);
  const slowness = settings && slownessOf(settings);
  return {
    store,
    working,
    signer,
    platform: clusterPlatform(environment, slowness),
    runHook: hookRunner(dirname(environment.paths.root)),
    sealed,
    reader: 'operator',
    keys: () => keysState(sealed, working),
    snapshots,
    logins: new Logins(
      async (role) => {
        const identity = await operatorIdentityFor(role as RoleName, working, signer);
        return { ...identity, serverCa: bundle((await signer.authorities()).server) };
      },
      (address) => dialOf(environment, address),
      slowness,
    ),
  };
}

/** Runs `use` with access to the cluster and closes every connection afterwards. */
export async function withCluster<T>(
  environment: Environment,
  cluster: Named,
  use: (access: ClusterAccess) => Promise<T>,
): Promise<T> {
  const access = clusterAccess(environment, cluster);
  try {
    return await use(access);
  } finally {
    await access.logins.close();
  }
}

/** Observes the last deployed cluster, without changing anything; undefined before the first deploy. */
export async function observeCluster(
  environment: Environment,
): Promise<{ readonly spec: ClusterSpec; readonly observation: Observation } | undefined> {
  return await withObservation(environment, observeWithRetry);
}

/** Like {@link observeCluster}, but also checks the engine's settings: it logs in as `configure`, and takes longer. */
export async function observeWithSettings(
  environment: Environment,
  progress?: (line: string) => void,
): Promise<
  | {
      readonly spec: ClusterSpec;
      readonly observation: Observation;
      readonly urls: PublishedUrls;
      readonly namespaces: readonly SealableNamespace[];
      /** What the leader was asked for and did not report. */
      readonly unread: readonly string[];
    }
  | undefined
> {
  let urls: PublishedUrls = { urls: [], unread: [] };
  let namespaces = [] as readonly SealableNamespace[] | null;
  const unread: string[] = [];
  const observed = await withObservation(environment, async (access, spec, opState) => {
    const observation = await observeWithRetry(access, spec, opState, progress);
    const check = new SettingsCheck(access, spec);
    const [differences, ...others] = await Promise.all([
      check.differences(observation),
      sealableNamespaces(access, observation),
      readPublishedUrls(access.logins, observation, 'quick'),
    ]);
    [namespaces, urls] = others;
    const { cluster } = observation.observed;
    if (cluster?.membership && !check.isCompared) unread.push('settings');
    if (namespaces === null) unread.push('namespaces');
    const refused = cluster && check.refusal && { cluster: { loginFailure: check.refusal, ...cluster } };
    return { ...observation, observed: { ...observation.observed, ...refused, differences } };
  });
  return observed && { ...observed, urls, namespaces: namespaces ?? [], unread };
}

async function withObservation(
  environment: Environment,
  observe: (access: ClusterAccess, spec: ClusterSpec, opState: OperationState) => Promise<Observation>,
): Promise<{ readonly spec: ClusterSpec; readonly observation: Observation } | undefined> {
  const spec = await readSpec(environment.store);
  if (!spec) return undefined;
  const opState = await new OpStateStore(environment.store).read();
  return { spec, observation: await withCluster(environment, spec, (access) => observe(access, spec, opState)) };
}

/** The ID of the cluster of this name whose keys the store has; undefined without one. */
export async function confirmedClusterId({ store }: Environment, name: string): Promise<string | undefined> {
  const entry = await new SealedStore(store, name).read();
  return entry?.state === 'confirmed' ? entry.cluster_id : undefined;
}
