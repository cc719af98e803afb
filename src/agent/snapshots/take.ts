import {
  type RuntimeConfiguration,
  type SnapshotManifest,
  type SnapshotOrigin,
  sealInUse,
  sealKeyOf,
} from '../../protocol/index.js';
import type { SnapshotDir } from '../../snapshots/directory.js';
import type { Node } from '../node.js';
import { withArchive } from './archive.js';
import { recordFor } from './records.js';

/**
 * Takes a snapshot from this node's engine, and keeps it once it is verified.
 *
 * @param why who wants it, and what for
 */
export async function takeSnapshot(
  node: Node,
  configuration: RuntimeConfiguration,
  dir: SnapshotDir,
  why: Pick<SnapshotOrigin, 'taken_by' | 'kind' | 'reason'>,
): Promise<SnapshotManifest> {
  const { cluster_id: cluster = '', version, type } = await node.engine.get().sealStatus();
  const origin = {
    cluster_id: cluster,
    engine: { name: configuration.engine.name, version },
    seal: sealKeyOf(sealInUse(configuration, type), cluster),
    ...why,
  };
  return await withArchive(node, (archive) => dir.keep(archive, origin, undefined, (keys) => recordFor(node, keys)));
}
