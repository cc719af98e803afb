import type { CustodyEvent, ShareSet } from '../../custody/index.js';
import { duration, type SnapshotManifest, sealInUse, sealKeyOf, sealType } from '../../schema/index.js';
import { assertFits } from '../../snapshots/index.js';
import { formerSharesFor } from '../keys/shares.js';
import type { PlanContext } from '../plan/index.js';
import { findStored, verifyStored } from '../snapshots/stored.js';
import { runtimeConfigurationOf } from '../spec/runtime.js';
import type { JobContext } from '../steps/context.js';

/** A snapshot that can be restored. */
export interface ChosenSnapshot {
  readonly manifest: SnapshotManifest;
  /** The earlier shares that come back into force with the snapshot; null when it needs the current ones. */
  readonly former: ShareSet | null;
}

/**
 * Finds the snapshot of this id, and checks that it is undamaged and fits this cluster. Everything that can be checked
 * is checked here, before anything is changed.
 *
 * @param clusterId the cluster that the snapshot has to be from
 */
export async function chooseSnapshot(
  { access, spec }: JobContext,
  { observed, leader }: PlanContext,
  id: string,
  clusterId: string,
): Promise<ChosenSnapshot> {
  const kept = await findStored(access, id);
  const { manifest } = kept;
  const report = observed.nodes.find((node) => node.id === leader)?.report;
  const version = report?.version ?? spec.engine.version;
  const seal = sealInUse(runtimeConfigurationOf(spec), report?.sealType ?? spec.seal.type);
  assertFits(manifest, {
    cluster_id: clusterId,
    engine: { name: spec.engine.name, version },
    seal: sealKeyOf(seal, clusterId),
  });
  const former = await formerSharesFor(access, manifest);
  await verifyStored(access, kept);
  return { manifest, former };
}

/**
 * What custody has to record once an empty machine has the storage of this snapshot: the cluster continues with the seal of
 * the snapshot. That is another one than before if the snapshot is in escrow, or from before a seal migration.
 */
export function recordedWith({ manifest, former }: ChosenSnapshot): readonly CustodyEvent[] {
  return [
    ...(former === null ? [] : [{ event: 'back-in-force', generation: former.generation } as const]),
    { event: 'migrated', seal: sealType.parse(manifest.seal.type) },
  ];
}

/** What the cluster has now and the snapshot does not. */
export interface Loss {
  /** Number of log entries; null when no node is active that could tell. */
  readonly entries: number | null;
  readonly seconds: number;
  /** The same in words. */
  readonly text: string;
}

/** Everything since the snapshot is lost with its restore: secrets, policies, tokens, leases. */
export function lossOf({ index, taken }: SnapshotManifest, { observed, now }: PlanContext): Loss {
  const seconds = Math.max(0, Math.round((now - Date.parse(taken)) / 1000));
  if (observed.cluster === null) {
    return {
      entries: null,
      seconds,
      text: `whatever was written in the last ${duration(seconds * 1_000)} is not in the snapshot`,
    };
  }
  const entries = Math.max(0, observed.cluster.appliedIndex - index);
  return {
    entries,
    seconds,
    text: `${entries} log entries of the last ${duration(seconds * 1_000)} are not in the snapshot`,
  };
}
