import { mkdir, rename } from 'node:fs/promises';
import { basename, dirname } from 'node:path';
import { QuorateError } from '../../schema/index.js';
import { cacheKey, engineCacheDir } from './cache/cache-dir.js';
import { findCached } from './cache/find-cached.js';
import { publish } from './cache/publish.js';
import type { CacheOptions } from './list.js';
import { knownEnginesDir } from './lock/engines-dir.js';
import type { Artefact, LockEntry } from './lock/lock-file.js';
import { acceptedEntries, projectLockPath } from './lock/project-lock.js';
import { isBinaryTrusted } from './lock/resolve.js';
import type { AcquiredEngine } from './options.js';

/** Name under which another cache takes in an engine of this one: it says release, platform and source. */
export function carriedName({ path }: Pick<AcquiredEngine, 'path'>): string {
  return basename(dirname(path));
}

/** Whether the package's lock has the checksum of this program, and not only that of the archive that it came in. */
export function isProgramLocked(name: string, options: CacheOptions): boolean {
  const { entry, artefact } = artefactNamed(name, options);
  return isBinaryTrusted(entry, artefact, options.enginesDir ?? knownEnginesDir());
}

/**
 * Moves an engine from another cache into this one. Does nothing if the engine already exists.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` when the lock here does not accept it, `QRT-ENGINE-CHECKSUM`
 */
export async function takeInEngine(name: string, file: string, options: CacheOptions): Promise<void> {
  const { entry, artefact } = artefactNamed(name, options);
  const cacheDir = options.cacheDir ?? engineCacheDir(options.env);
  if (await findCached(cacheDir, { ...entry, artefacts: [artefact] })) return;
  await mkdir(cacheDir, { recursive: true });
  await publish(cacheDir, entry, artefact, ({ program }) => rename(file, program));
}

function artefactNamed(name: string, options: CacheOptions): { entry: LockEntry; artefact: Artefact } {
  const enginesDir = options.enginesDir ?? knownEnginesDir();
  for (const entry of acceptedEntries(enginesDir, options.projectDir)) {
    const artefact = entry.artefacts.find(({ source }) => `${cacheKey(entry)}-${source}` === name);
    if (artefact) return { entry, artefact };
  }
  throw new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    `neither this version of Quorate nor ${projectLockPath(options.projectDir)} accepts ${name}`,
    'Run the command in the project, with the same commit of it and the same version of Quorate on both hosts.',
  );
}
