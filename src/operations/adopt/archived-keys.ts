// Destroying a cluster archives its encrypted key shares in the store. A restore of its snapshot uses them again.
import { type ClusterAccess, type ClusterSpec, generationOf } from '../../cluster/index.js';
import { backInForce, decryptMessage, type EntryIn, readKeyPair, sealedEntry } from '../../custody/index.js';
import { type Environment, withCluster } from '../../environment/index.js';
import { QuorateError } from '../../schema/index.js';
import { readSnapshotFile, type SnapshotFile } from './snapshot-file.js';

type Keys = EntryIn<'confirmed'>;

/**
 * The archived keys of the snapshot's cluster, with the shares of the snapshot's time in use. Null when the store has
 * none, or when the file has no manifest: the cluster id in the snapshot itself is encrypted.
 */
export async function archivedKeysOf(
  access: ClusterAccess,
  { manifest }: Pick<SnapshotFile, 'manifest'>,
): Promise<Keys | null> {
  if (manifest === null) return null;
  for (const keys of await archivedKeys(access)) {
    if (keys.cluster_id !== manifest.cluster_id) continue;
    const generation = generationOf(keys, manifest) ?? keys.generation;
    const then = backInForce(keys, generation, new Date().toISOString());
    if (then.generation === generation) return then;
  }
  return null;
}

/** A threshold of these shares if they are encrypted to a lab's own key; null when people hold them. */
export async function labSharesOf({ working }: ClusterAccess, keys: Keys): Promise<readonly string[] | null> {
  const key = await readKeyPair(working, 'lab');
  if (key === undefined || keys.recipients.some(({ fingerprint }) => fingerprint !== key.fingerprint)) return null;
  return await Promise.all(keys.messages.slice(0, keys.threshold).map((message) => decryptMessage(message, key)));
}

/**
 * The encrypted shares for a snapshot of a destroyed cluster, for holders who never received their files. Without a
 * manifest next to the file, those of the cluster that was destroyed last. Changes nothing.
 *
 * @throws QuorateError `QRT-ADOPT` when the store has none
 */
export async function archivedShares(environment: Environment, spec: ClusterSpec, path: string): Promise<Keys> {
  const file = await readSnapshotFile(path, spec);
  const keys = await withCluster(environment, spec, async (access) =>
    file.manifest === null ? (await archivedKeys(access))[0] : await archivedKeysOf(access, file),
  );
  if (keys) return keys;
  throw new QuorateError(
    'QRT-ADOPT',
    `${environment.store.location} has no archived shares for this snapshot`,
    'Use the store and the HaCluster id of the destroyed cluster, or the share files that its holders received from `quorate keys export`.',
  );
}

/** The entries of destroyed clusters as they were before archiving, newest first; only those that have shares. */
async function archivedKeys({ sealed }: ClusterAccess): Promise<Keys[]> {
  const entries = (await sealed.archive()).toSorted((a, b) => b.archived.localeCompare(a.archived));
  return entries.flatMap((entry) => {
    const keys = sealedEntry.safeParse({ ...entry, state: 'confirmed' }).data;
    return keys?.state === 'confirmed' && keys.messages.length > 0 ? [keys] : [];
  });
}
