import {
  CERTIFICATE_MOUNT,
  type RuntimeConfiguration,
  type SnapshotManifest,
  type SnapshotOrigin,
  sealInUse,
  sealKeyOf,
} from '../../protocol/index.js';
import type { SnapshotDir } from '../../snapshots/directory.js';
import type { Node } from '../node.js';

/** Milliseconds; a snapshot of a large store takes long. */
const DEADLINE_MS = 30 * 60_000;

/**
 * Takes a snapshot from this node's engine, logged in with the node's certificate, and keeps it once it is verified.
 *
 * @param why who wants it, and what for
 */
export async function takeSnapshot(
  node: Pick<Node, 'engine'>,
  configuration: RuntimeConfiguration,
  dir: SnapshotDir,
  why: Pick<SnapshotOrigin, 'taken_by' | 'kind' | 'reason'>,
): Promise<SnapshotManifest> {
  const engine = node.engine.asMember();
  try {
    const { cluster_id: cluster = '', version, type } = await engine.sealStatus();
    const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login('agent');
    const archive = await engine.withToken(client_token).raft.snapshot({ deadlineMs: DEADLINE_MS });
    return await dir.keep(archive, {
      cluster_id: cluster,
      engine: { name: configuration.engine.name, version },
      seal: sealKeyOf(sealInUse(configuration, type), cluster),
      ...why,
    });
  } finally {
    await engine.close();
  }
}
