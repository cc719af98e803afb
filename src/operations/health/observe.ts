// Makes the observations of a deployed environment. Changes nothing.
import { type ClusterSpec, hasOlderPolicies, statusOf } from '../../cluster/index.js';
import { type Environment, examineServers, observeWithSettings } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { reasonOf } from '../../schema/index.js';
import { readRecovery } from '../backup/recovery.js';
import { readFirewalls } from '../status/servers.js';
import type { ClusterObservation, DetailedObservation, StoreObservation } from './check.js';

/** It serves as both `cluster` and `details`. Undefined before the first deploy. */
export async function observeDetails(
  environment: Environment,
  progress?: (line: string) => void,
): Promise<DetailedObservation | undefined> {
  const [observed, balancer, firewalls, servers] = await Promise.all([
    askLeader(environment, progress),
    environment.platformClient().then((client) => client.balancer()),
    readFirewalls(environment),
    examineServers(environment),
  ]);
  if (!observed) return undefined;
  const report = statusOf(observed.spec, observed.observation, balancer);
  return { ...observed, environment, report, firewalls, servers, now: Date.now() };
}

/** Asks a second time if the leader leaves a question open: it may just have been replaced. */
async function askLeader(environment: Environment, progress?: (line: string) => void) {
  // Drift is a problem. Settings that only a newer Quorate wants are not.
  const scope = (await hasOlderPolicies(environment.store)) ? 'stack' : 'all';
  const observe = () => observeWithSettings(environment, scope, progress);
  const observed = await observe();
  return observed?.unread.length ? await observe() : observed;
}

/** @param report without it, the state of `copyTo` is unknown */
export async function observeStore(
  environment: Environment,
  spec: ClusterSpec,
  report?: ClusterObservation['report'],
  env?: CommandIO['env'],
): Promise<StoreObservation> {
  const recovery = await readRecovery(environment, spec, report, env).catch((error) => new Error(reasonOf(error)));
  return { environment, spec, recovery };
}
