import { type ClusterSpec, writeSpec } from '../../../src/cluster/index.js';
import { type EntryIn, SealedStore, sealedEntry } from '../../../src/custody/index.js';
import type { Environment } from '../../../src/environment/index.js';
import { DEFAULT_RETENTION } from '../../../src/schema/index.js';
import { spec, THREE } from '../cluster/spec/example.js';
import { ORIGIN } from '../snapshots/kept.js';

export const HOURLY = { every: 3600, keep: DEFAULT_RETENTION, storage: null };

/** One share for each of these fingerprints, of which a majority is needed. */
export function sharesFor(holders: readonly string[], generation = 'initial') {
  return {
    generation,
    shares: holders.length,
    threshold: Math.floor(holders.length / 2) + 1,
    recipients: holders.map((fingerprint) => ({ name: fingerprint, fingerprint })),
    messages: holders.map((holder) => btoa(`${generation} ${holder}`)),
  };
}

/** Writes what a first deploy on hosts leaves in the store, without any machine. */
export async function initialize(
  environment: Environment,
  holders: readonly string[],
  change: Partial<ClusterSpec> = {},
  operation = 'deploy-1',
) {
  const deployed = spec(THREE, { environment: environment.name, snapshots: HOURLY, ...change });
  const now = new Date().toISOString();
  const entry = sealedEntry.parse({
    ...{ schema: 1, state: 'confirmed', cluster: deployed.name, cluster_id: ORIGIN.cluster_id },
    ...{ operation, node_id: THREE[0], seal: change.seal?.type ?? 'shamir', kind: 'unseal' },
    ...{ intended: now, replied: now, confirmed: now, root_revoked: now, root_token: null },
    ...{ ...sharesFor(holders), pending: null, former: [], in_force: [] },
  }) as EntryIn<'confirmed'>;
  const sealed = new SealedStore(environment.store, deployed.name);
  await writeSpec(environment.store, deployed);
  await sealed.apply({ event: 'adopt', entry });
  await environment.moveSite({ type: 'hosts', services: true });
  return { spec: deployed, sealed };
}
