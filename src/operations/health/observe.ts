// Makes the observations of a deployed environment. Changes nothing.
import { type ClusterSpec, type ClusterSummary, readPublishedUrls, statusOf } from '../../cluster/index.js';
import {
  assertCurrentStore,
  type Environment,
  examineServers,
  observeCluster,
  observeWithSettings,
  withCluster,
} from '../../environment/index.js';
import { isRemote } from '../../platforms/index.js';
import { hasCode, reasonOf } from '../../schema/index.js';
import { readRecovery } from '../backup/recovery.js';
import type { ClusterObservation, DetailedObservation, StoreObservation } from './check.js';
import { readFirewalls } from './firewalls.js';

export interface DetailOptions {
  /** With `all`, the URLs of every mount and namespace are read. @default 'quick' */
  readonly urls?: 'quick' | 'all';
  readonly progress?: ((line: string) => void) | undefined;
}

/** Undefined before the first deploy. */
export async function observeQuickly(environment: Environment): Promise<ClusterObservation | undefined> {
  const observed = await withPlatform(environment, observeCluster(environment));
  return observed && { ...observed, unread: [] };
}

/** It serves as both `cluster` and `details`. Undefined before the first deploy. */
export async function observeDetails(
  environment: Environment,
  { urls = 'quick', progress }: DetailOptions = {},
): Promise<DetailedObservation | undefined> {
  const [observed, servers] = await Promise.all([
    withPlatform(environment, askLeader(environment, progress)),
    examineServers(environment),
  ]);
  if (!observed) return undefined;
  const { spec, observation } = observed;
  // Without this answer no fix is safe to print, so any other failure ends the observation.
  const outdatedStore = await assertCurrentStore(environment, observation).then(
    () => undefined,
    (error) => (hasCode(error, 'QRT-STORE-OUTDATED') ? error : Promise.reject(error)),
  );
  const details = { ...observed, environment, servers, outdatedStore, hasAllUrls: urls === 'all' };
  if (!details.hasAllUrls) return details;
  try {
    const all = await withCluster(environment, spec, ({ logins }) => readPublishedUrls(logins, observation, 'all'));
    return { ...details, urls: all };
  } catch (error) {
    return { ...details, urls: { ...observed.urls, unread: [`all mounts (${reasonOf(error)})`] } };
  }
}

/** @param report without it, the state of `copyTo` is unknown */
export async function observeStore(
  environment: Environment,
  spec: ClusterSpec,
  report?: ClusterSummary,
): Promise<StoreObservation> {
  const recovery = await readRecovery(environment, spec, report).catch((error) => new Error(reasonOf(error)));
  return { environment, spec, recovery };
}

/** Adds what the platform knows, which is read while the nodes are asked. */
async function withPlatform<T extends Pick<ClusterObservation, 'spec' | 'observation'>>(
  environment: Environment,
  observing: Promise<T | undefined>,
) {
  const [observed, balancer, firewalls] = await Promise.all([
    observing,
    environment.platformClient().then((client) => client.balancer()),
    readFirewalls(environment),
  ]);
  if (!observed) return undefined;
  const report = statusOf(observed.spec, observed.observation, balancer);
  return { ...observed, report, firewalls, isRemote: await isRemote(environment), now: Date.now() };
}

/** Asks a second time if the leader leaves a question open: it may just have been replaced. */
async function askLeader(environment: Environment, progress: DetailOptions['progress']) {
  const first = await observeWithSettings(environment, progress);
  return first?.unread.length ? await observeWithSettings(environment, progress) : first;
}
