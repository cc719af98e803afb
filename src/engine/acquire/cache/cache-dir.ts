import { join } from 'node:path';
import { cacheDirectory } from '../../../lib/index.js';
import type { Artefact, LockEntry } from '../lock/lock-file.js';
import type { AcquiredEngine } from '../options.js';
import { programName } from '../release.js';

/** `quorate/engines` in the user's cache directory. */
export function engineCacheDir(env: NodeJS.ProcessEnv = process.env): string {
  return join(cacheDirectory(env), 'engines');
}

/** Name of a release in the cache. */
export const cacheKey = ({ name, version, platform }: LockEntry): string => `${name}-${version}-${platform}`;

/** An engine in the cache. */
export type CachedEngine = AcquiredEngine & { readonly source: Artefact['source'] };

/** Paths of one artifact in the cache. */
export interface CachePaths {
  readonly dir: string;
  readonly program: string;
  readonly stamp: string;
}

export function cachePaths(cacheDir: string, entry: LockEntry, source: Artefact['source']): CachePaths {
  return pathsIn(join(cacheDir, `${cacheKey(entry)}-${source}`), entry);
}

export function pathsIn(dir: string, entry: LockEntry): CachePaths {
  return { dir, program: join(dir, programName(entry.name)), stamp: join(dir, 'stamp.json') };
}
