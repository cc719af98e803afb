import { engineCacheDir } from './cache/cache-dir.js';
import { findCached } from './cache/find-cached.js';
import { knownEnginesDir } from './lock/engines-dir.js';
import type { Artefact } from './lock/lock-file.js';
import { acceptedEntries } from './lock/project-lock.js';
import type { AcquireOptions } from './options.js';

/** A release in the lock, and whether it is in the cache. */
export interface ListedEngine {
  readonly name: string;
  readonly version: string;
  readonly platform: string;
  /** Sources that the lock accepts. */
  readonly sources: readonly Artefact['source'][];
  /** The cached program; null if the first use has to download or build it. */
  readonly cached: { readonly path: string; readonly sha256: string; readonly source: Artefact['source'] } | null;
}

export type CacheOptions = Pick<AcquireOptions, 'enginesDir' | 'projectDir' | 'cacheDir' | 'env'>;

/** Every release in the locks of package and project. */
export async function listEngines(options: CacheOptions = {}): Promise<readonly ListedEngine[]> {
  const cacheDir = options.cacheDir ?? engineCacheDir(options.env);
  const engines = acceptedEntries(options.enginesDir ?? knownEnginesDir(), options.projectDir);
  return Promise.all(
    engines.map(async (entry) => ({
      name: entry.name,
      version: entry.version,
      platform: entry.platform,
      sources: entry.artefacts.map(({ source }) => source),
      cached: await findCached(cacheDir, entry),
    })),
  );
}
