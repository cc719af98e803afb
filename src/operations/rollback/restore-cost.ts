import semver from 'semver';
import {
  type ClusterAccess,
  type ClusterSpec,
  type DowngradeRecord,
  leaderOf,
  OpStateStore,
  observe,
  storedSnapshots,
} from '../../cluster/index.js';
import { type EngineClient, EngineError } from '../../engine/index.js';
import { type Environment, withCluster } from '../../environment/index.js';
import { QuorateError, type SnapshotManifest } from '../../schema/index.js';

/** At most this many leases are listed: nobody reads more of them before deciding. */
const MOST_LEASES = 1_000;

/** What a return to the snapshot from before the upgrade would lose. */
export interface RestoreCost {
  readonly snapshot: SnapshotManifest;
  /** Milliseconds since it was taken. */
  readonly window: number;
  /** Log entries since then; null while no node is active. */
  readonly entries: number | null;
  /** Ids of leases issued since then, which nobody would revoke after a restore. Null when they cannot be read. */
  readonly leases: readonly string[] | null;
}

/** What would be lost by restoring the last snapshot of an older version; null when there is none. Changes nothing. */
export async function restoreCost(environment: Environment, spec: ClusterSpec): Promise<RestoreCost | null> {
  return await withCluster(environment, spec, async (access) => {
    const opState = await new OpStateStore(environment.store).read();
    const observation = await observe(access, spec, opState);
    const { observed } = observation;
    const clusterId = observed.cluster?.clusterId;
    const snapshot = (await storedSnapshots(access)).kept
      .map(({ manifest }) => manifest)
      .filter(({ cluster_id }) => clusterId === undefined || cluster_id === clusterId)
      .find(({ kind, engine }) => kind === 'upgrade' && isBefore(engine, spec.engine));
    if (snapshot === undefined) return null;
    if (snapshot.engine.name !== spec.engine.name) throw otherEngine(spec, snapshot);
    const leader = leaderOf(observation);
    const taken = Date.parse(snapshot.taken);
    return {
      snapshot,
      window: Date.now() - taken,
      entries: observed.cluster === null ? null : Math.max(0, observed.cluster.appliedIndex - snapshot.index),
      leases: leader === undefined ? null : await leasesSince(access, leader.machine.address, taken),
    };
  });
}

function isBefore(engine: SnapshotManifest['engine'], present: ClusterSpec['engine']): boolean {
  return engine.name !== present.name || semver.lt(engine.version, present.version);
}

/** Nodes of the former engine cannot join this cluster, so the only way back is a restore into new machines. */
function otherEngine({ environment, engine }: ClusterSpec, { id, engine: before }: SnapshotManifest): QuorateError {
  return new QuorateError(
    'QRT-NO-WAY-BACK',
    `${before.name} ${before.version} cannot read what ${engine.name} ${engine.version} has written, and cannot join its cluster`,
    `Everything since snapshot ${id} is lost in a rollback: delete the machines of the members, deploy ${before.name} ${before.version}, then run quorate restore ${environment} --snapshot ${id}.`,
  );
}

/** Null when the environment has no certificate login for administrators: only they may list leases. */
async function leasesSince(
  { logins }: ClusterAccess,
  address: string,
  since: number,
): Promise<readonly string[] | null> {
  try {
    const admin = await logins.as('admin', address);
    const found: string[] = [];
    for (const prefix of await mountsOf(admin)) {
      for await (const id of leasesBelow(admin, prefix)) {
        if (found.length === MOST_LEASES) return found;
        if (await isIssuedSince(admin, id, since)) found.push(id);
      }
    }
    return found;
  } catch (error) {
    if (error instanceof EngineError && [400, 403].includes(error.status)) return null;
    throw error;
  }
}

/** The engine answers 400 for a lease that has ended since it was listed: nothing is lost with that one. */
async function isIssuedSince(admin: EngineClient, id: string, since: number): Promise<boolean> {
  try {
    const lease = await admin.write('sys/leases/lookup', { lease_id: id });
    return Date.parse(String(lease.data?.['issue_time'])) >= since;
  } catch (error) {
    if (error instanceof EngineError && error.status === 400) return false;
    throw error;
  }
}

/** Mounts that may have leases. The engine's default policy forbids to list all leases at once, even with `*`. */
async function mountsOf(admin: EngineClient): Promise<readonly string[]> {
  const [secrets, auths] = await Promise.all([admin.mounts.list(), admin.auth.list()]);
  return [...Object.keys(secrets), ...Object.keys(auths).map((path) => `auth/${path}`)];
}

async function* leasesBelow(admin: EngineClient, prefix: string): AsyncGenerator<string> {
  for (const key of await admin.list(`sys/leases/lookup/${prefix.replace(/\/$/, '')}`)) {
    if (key.endsWith('/')) yield* leasesBelow(admin, `${prefix}${key}`);
    else yield `${prefix}${key}`;
  }
}

/** The return to an older version that an operator has accepted, but no deploy has done yet. */
export async function wantedReturn({ store }: Environment): Promise<DowngradeRecord | null> {
  return (await new OpStateStore(store).read()).returnTo;
}
