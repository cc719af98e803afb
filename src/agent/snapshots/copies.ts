import { readFile } from 'node:fs/promises';
import { removeDurably, writeDurably } from '../../lib/atomic-file.js';
import type { ConfigureRequest, SnapshotStorage } from '../../protocol/index.js';
import { ObjectCopies } from '../../snapshots/copies/object-copies.js';
import type { SnapshotCopies } from '../../snapshots/copies/snapshot-copies.js';
import { cloudOf } from '../cloud.js';
import type { AgentHome } from '../home.js';
import type { Node } from '../node.js';

/** The engine has no use for them. */
const AGENT_ALONE = 0o600;

/** The copies of a cluster's snapshots, reached with the credentials that a deploy delivered, or the machine's own. Close them after use. */
export function copiesIn(
  { home, identity }: Pick<Node, 'home' | 'identity'>,
  storage: SnapshotStorage,
  cluster: string,
): SnapshotCopies {
  const token = storage.service && cloudOf(identity)?.storageToken;
  return new ObjectCopies(storage, cluster, {
    credentials: token ?? (() => readFile(home.storageCredentials, 'utf8')),
  });
}

/** Keeps the credentials for the storage of snapshots, and deletes them when the configuration names none any more. */
export function keepStorageCredentials(home: AgentHome, request: ConfigureRequest): void {
  const { configuration, storage_credentials: credentials } = request;
  if (credentials) writeDurably(home.storageCredentials, credentials, AGENT_ALONE);
  else if (configuration.snapshots?.storage?.credentials_id === undefined) removeDurably(home.storageCredentials);
}
