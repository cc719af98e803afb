import { uploadSnapshot } from '../../engine/upload-snapshot.js';
import { QuorateError, type RestoreRequest, type SnapshotManifest, type TakeRequest } from '../../protocol/index.js';
import { copyAll } from '../../snapshots/copies/copy-all.js';
import { fetchCopy } from '../../snapshots/copies/read-copies.js';
import { SnapshotDir } from '../../snapshots/directory.js';
import type { Node } from '../node.js';
import { copiesIn } from './copies.js';
import { takeSnapshot } from './take.js';

/**
 * Exchanges snapshots with operators through object storage: for those who reach the machine only by a connection that
 * is too slow for them.
 */
export function exchangedSnapshots(node: Node) {
  const dir = new SnapshotDir(node.home.snapshots);
  return {
    /**
     * Takes a snapshot, and returns once it is in the storage. Retention leaves it there and here until it is fetched.
     *
     * @throws QuorateError `QRT-SNAPSHOT-STORAGE`, or what is wrong with the snapshot
     */
    take: async (request: TakeRequest): Promise<SnapshotManifest> => {
      const { configuration, storage } = settingsOf(node);
      const manifest = await takeSnapshot(node, configuration, dir, request);
      await dir.hold(manifest);
      const copies = copiesIn(node, storage, manifest.cluster_id);
      try {
        await node.copying
          .run(() => copyAll(dir, copies, manifest.cluster_id))
          .catch(async (error: unknown) => {
            // It may be another snapshot that cannot be copied.
            if (!(await dir.isCopied(manifest.id, copies.location))) throw error;
          });
      } finally {
        await copies.close();
      }
      return manifest;
    },

    /**
     * Fetches the archive of this snapshot from the storage, unless it is here, and verifies it. It stays until it is
     * restored.
     *
     * @throws QuorateError `QRT-SNAPSHOT-STORAGE`, or what is wrong with the copy
     */
    fetch: async (manifest: SnapshotManifest): Promise<void> => {
      const copies = copiesIn(node, settingsOf(node).storage, manifest.cluster_id);
      try {
        await fetchCopy(dir, copies, manifest);
      } finally {
        await copies.close();
      }
    },

    /**
     * Gives a snapshot that is here to the engine. The token is used for this alone and kept nowhere.
     *
     * @param signal ends it when the operator is gone, who may not hold the lock any more
     * @throws QuorateError see `uploadSnapshot`
     */
    restore: async ({ id, force, token }: RestoreRequest, signal: AbortSignal): Promise<void> => {
      await dir.hold({ id });
      const engine = node.engine.asMember();
      try {
        await uploadSnapshot(engine.withToken(token), { id, file: dir.archiveOf(id) }, { force, signal });
      } finally {
        await engine.close();
      }
    },
  };
}

function settingsOf({ identity, memory }: Node) {
  const { configuration } = memory.get();
  const storage = configuration?.snapshots?.storage ?? null;
  if (configuration !== null && storage !== null) return { configuration, storage };
  throw new QuorateError(
    'QRT-SNAPSHOT-NO-STORAGE',
    `${identity.machine_id} has no object storage configured for copies of snapshots`,
    "Specify one with Snapshots.every('1h').copyTo({ bucket, region }) and deploy.",
  );
}
