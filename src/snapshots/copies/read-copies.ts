import { mapLimited } from '../../lib/map-limited.js';
import { QuorateError, type SnapshotManifest } from '../../protocol/index.js';
import type { SnapshotDir } from '../directory.js';
import { nameOf, type OnNewer, type SnapshotCopies, type StoredCopy } from './snapshot-copies.js';

const LISTINGS = 5;

/**
 * The manifests of all copies, newest first. Any node can write to the storage, so an object that is no manifest must not
 * stop a restore.
 *
 * @param leftOut is told of each copy without a valid manifest, unless it was deleted while it was read
 */
export async function allCopies(
  copies: SnapshotCopies,
  leftOut?: (copy: StoredCopy) => void,
  onNewer?: OnNewer,
): Promise<readonly SnapshotManifest[]> {
  const listed = await copies.list();
  const found = await mapLimited(listed, (copy) => copies.manifest(copy, onNewer));
  const invalid = new Set(listed.filter((_, index) => found[index] === null).map(nameOf));
  if (leftOut && invalid.size > 0) for (const copy of await copies.list()) if (invalid.has(nameOf(copy))) leftOut(copy);
  return found.filter((manifest) => manifest !== null);
}

/** The newest copy with a valid manifest, null where there is no copy. @throws QuorateError `QRT-SNAPSHOT-STORAGE` */
export async function newestCopy(copies: SnapshotCopies, onNewer?: OnNewer): Promise<SnapshotManifest | null> {
  const tried = new Set<string>();
  // A copy is deleted only after a newer one has come, which the next listing shows.
  for (let listing = 0; listing < LISTINGS; listing += 1) {
    const listed = await copies.list();
    if (listed.length === 0) return null;
    for (const copy of listed.filter((one) => !tried.has(nameOf(one)))) {
      const manifest = await copies.manifest(copy, onNewer);
      if (manifest !== null) return manifest;
      tried.add(nameOf(copy));
      if (listing === 0) break;
    }
  }
  throw new QuorateError(
    'QRT-SNAPSHOT-STORAGE',
    `${copies.location}: none of the listed copies has a valid manifest`,
    'Find out what else writes or deletes objects there, then run the command again.',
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
