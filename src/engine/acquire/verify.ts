import { rm } from 'node:fs/promises';
import { cachePaths, engineCacheDir } from './cache/cache-dir.js';
import { isIntact, readStamp } from './cache/stamp.js';
import type { CacheOptions } from './list.js';
import { knownEnginesDir } from './lock/engines-dir.js';
import type { Artefact } from './lock/lock-file.js';
import { acceptedEntries } from './lock/project-lock.js';

/** Result of hashing a cached engine completely. */
export interface VerifiedEngine {
  readonly name: string;
  readonly version: string;
  readonly source: Artefact['source'];
  readonly path: string;
  /** Checksum that the program should have. */
  readonly sha256: string;
  readonly intact: boolean;
}

/** Hashes every cached engine of the lock. A damaged one is deleted, so that the next use acquires it again. */
export async function verifyEngines(options: CacheOptions = {}): Promise<readonly VerifiedEngine[]> {
  const cacheDir = options.cacheDir ?? engineCacheDir(options.env);
  const found: VerifiedEngine[] = [];
  for (const entry of acceptedEntries(options.enginesDir ?? knownEnginesDir(), options.projectDir)) {
    for (const artefact of entry.artefacts) {
      const paths = cachePaths(cacheDir, entry, artefact.source);
      const stamp = await readStamp(paths, artefact);
      if (stamp === null) continue;
      const intact = await isIntact(paths, stamp, true);
      if (!intact) await rm(paths.dir, { recursive: true, force: true });
      const { name, version } = entry;
      found.push({ name, version, source: artefact.source, path: paths.program, sha256: stamp.sha256, intact });
    }
  }
  return found;
}
