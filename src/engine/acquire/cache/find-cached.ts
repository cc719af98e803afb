import type { LockEntry } from '../lock/lock-file.js';
import { type CachedEngine, cachePaths } from './cache-dir.js';
import { isIntact, readStamp } from './stamp.js';

/** The first of the entry's artifacts that is in the cache and intact; null if there is none. */
export async function findCached(cacheDir: string, entry: LockEntry): Promise<CachedEngine | null> {
  for (const artefact of entry.artefacts) {
    const paths = cachePaths(cacheDir, entry, artefact.source);
    const stamp = await readStamp(paths, artefact);
    if (stamp !== null && (await isIntact(paths, stamp, false))) {
      return { path: paths.program, sha256: stamp.sha256, source: artefact.source };
    }
  }
  return null;
}
