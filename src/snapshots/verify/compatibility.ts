import semver from 'semver';
import { QuorateError, type SnapshotManifest } from '../../schema/index.js';

/** The cluster into which a snapshot is to be restored. */
export type RestoreTarget = Pick<SnapshotManifest, 'cluster_id' | 'engine' | 'seal'>;

/**
 * Checks that the snapshot belongs to the cluster into which it is to be restored. The engine does not check this: it
 * takes a snapshot of another cluster if the same key opens it.
 *
 * @throws QuorateError `QRT-SNAPSHOT-OTHER-CLUSTER`, `QRT-SNAPSHOT-NEWER` or `QRT-SNAPSHOT-OTHER-SEAL`
 */
export function assertFits({ id, cluster_id, engine, seal, kind }: SnapshotManifest, target: RestoreTarget): void {
  if (cluster_id !== target.cluster_id) {
    throw new QuorateError(
      'QRT-SNAPSHOT-OTHER-CLUSTER',
      `snapshot ${id} belongs to cluster ${cluster_id}, this is cluster ${target.cluster_id}`,
      'Choose a snapshot of this cluster. To take over another cluster, use quorate failover; to restore one that was destroyed, use quorate adopt (docs/guides/restore.md). Nothing was changed.',
    );
  }
  if (engine.name !== target.engine.name || semver.gt(engine.version, target.engine.version)) {
    throw new QuorateError(
      'QRT-SNAPSHOT-NEWER',
      `snapshot ${id} was written by ${engine.name} ${engine.version}, the cluster runs ${target.engine.name} ${target.engine.version}, which cannot read it`,
      'Choose an older snapshot, or deploy that version of the engine first. Nothing was changed.',
    );
  }
  if (seal.type !== target.seal.type || keyId(seal.key) !== keyId(target.seal.key)) {
    throw new QuorateError(
      'QRT-SNAPSHOT-OTHER-SEAL',
      `snapshot ${id} is sealed by ${seal.type} ${seal.key}, this cluster by ${target.seal.type} ${target.seal.key}`,
      kind === 'escrow'
        ? 'Use it only when that seal is lost permanently: specify Seal.shamir() in the stack, and deploy new machines. Nothing was changed.'
        : 'Only the key that sealed it can decrypt it: choose a snapshot from after the change of keys, or one in escrow. Nothing was changed.',
    );
  }
}

/** A multi-region key of AWS has the same id in every region, and each of its copies opens what another one sealed. */
function keyId(key: string): string {
  return /mrk-[0-9a-f]+$/.exec(key)?.[0] ?? key;
}
