import { BACKUP_KEY_PREFIX, QuorateError, type SnapshotStorage } from '../../schema/index.js';
import { storedCredentials } from './seal-credentials.js';
import type { WorkingStore } from './working-store.js';

/**
 * The credentials for the storage of snapshots; undefined where the stack names none.
 *
 * @throws QuorateError `QRT-STORAGE-CREDENTIALS` when none are stored under the id that it names
 */
export async function storageCredentials(
  working: WorkingStore,
  storage: Pick<SnapshotStorage, 'credentials_id'> | null | undefined,
): Promise<string | undefined> {
  const id = storage?.credentials_id;
  if (id === undefined) return undefined;
  const credentials = await storedCredentials(working, id);
  if (credentials !== undefined) return credentials;
  throw new QuorateError(
    'QRT-STORAGE-CREDENTIALS',
    `the copies of snapshots need the credentials ${id}, and none of that name are in ${working.location}`,
    `Nothing was changed. Store them with \`quorate keys credentials ENV --id ${id}\`, their file on standard input; then deploy again.`,
  );
}

/** For a plan: throws as {@link storageCredentials} does, unless the apply generates them. */
export async function assertStorageCredentials(working: WorkingStore, id: string | undefined): Promise<void> {
  if (!id?.startsWith(BACKUP_KEY_PREFIX)) await storageCredentials(working, { credentials_id: id });
}
