import { QuorateError, type SnapshotManifest } from '../../protocol/index.js';
import type { SnapshotDir } from '../directory.js';
import type { SnapshotCopies } from './snapshot-copies.js';

/** The newest copy is deleted only after a newer one has come. That does not happen so many times in a row. */
const ATTEMPTS = 5;

/** The manifests of all copies, newest first, without those that are deleted while they are read. */
export async function allCopies(copies: SnapshotCopies): Promise<readonly SnapshotManifest[]> {
  const found = await Promise.all((await copies.list()).map((copy) => copies.manifest(copy)));
  return found.filter((manifest) => manifest !== null);
}

/** The newest copy, null where there is none. @throws QuorateError `QRT-SNAPSHOT-STORAGE` */
export async function newestCopy(copies: SnapshotCopies): Promise<SnapshotManifest | null> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt += 1) {
    const [newest] = await copies.list();
    if (newest === undefined) return null;
    const manifest = await copies.manifest(newest);
    if (manifest !== null) return manifest;
  }
  throw new QuorateError(
    'QRT-SNAPSHOT-STORAGE',
    `${copies.location}: the newest listed copy was missing, ${ATTEMPTS} times in a row`,
    'Find out what else deletes objects there, then run the command again.',
  );
}

/**
 * Downloads a snapshot into the directory unless it is there, and verifies it. Retention then leaves it there for as long as
 * somebody may need to restore it.
 *
 * @throws QuorateError `QRT-SNAPSHOT-STORAGE`, or what is wrong with the archive
 */
export async function fetchCopy(
  dir: SnapshotDir,
  copies: Pick<SnapshotCopies, 'archive' | 'location'>,
  manifest: SnapshotManifest,
): Promise<void> {
  if ((await dir.list()).some(({ id }) => id === manifest.id)) {
    await dir.hold(manifest);
    return await dir.verify(manifest);
  }
  await dir.adopt(manifest, await copies.archive(manifest), { hold: true });
  await dir.markCopied(manifest.id, copies.location);
}
