import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { type LockHolder, withFileLock } from '../../lib/index.js';
import { type EngineRelease, QuorateError } from '../../schema/index.js';
import { type CachedEngine, cacheKey, engineCacheDir } from './cache/cache-dir.js';
import { findCached } from './cache/find-cached.js';
import { removeDrafts } from './cache/publish.js';
import { isUndelivered, orDiskFull } from './failures.js';
import { knownEnginesDir } from './lock/engines-dir.js';
import type { LockEntry } from './lock/lock-file.js';
import { resolveEngine } from './lock/resolve.js';
import type { AcquiredEngine, AcquireOptions } from './options.js';
import { fromSources } from './sources/from-sources.js';
import type { SourceContext } from './sources/source.js';

/**
 * Returns a verified engine of this release. Uses the cache if the engine is there, which takes milliseconds. Otherwise
 * it tries the sources that the lock names for the release (the vendor's signed release, a package of the Python
 * registry or of conda-forge, a build from the Go module), then a program on PATH whose checksum the package knows.
 *
 * Concurrent callers for the same release, also in other processes, wait for a single download or build. An incomplete
 * one is never used.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN`, `-POLICY` or `-LOCK` (lock); `QRT-ENGINE-CHECKSUM` or `-SIGNATURE` (wrong
 *   bytes: no other source is tried); `QRT-DISK-FULL`; or the last source's error (`QRT-ENGINE-OFFLINE`, `-NOT-FOUND`,
 *   `-NO-RECIPE`, `-BUILD`, `QRT-GO-MISSING`) with the reasons of all sources.
 */
export async function acquireEngine(release: EngineRelease, options: AcquireOptions): Promise<AcquiredEngine> {
  const enginesDir = options.enginesDir ?? knownEnginesDir();
  const { architecture, projectDir, system } = options;
  const entry = resolveEngine(release, options.policy, enginesDir, architecture, projectDir, system);
  try {
    return await acquireEntry(entry, enginesDir, options);
  } catch (error) {
    const others = resolveEngine(release, 'lab', enginesDir, architecture, projectDir, system)
      .artefacts.map(({ source }) => source)
      .filter((source) => !entry.artefacts.some((accepted) => accepted.source === source));
    if (!(error instanceof QuorateError) || !isUndelivered(error) || others.length === 0) throw error;
    throw new QuorateError(
      error.code,
      `${error.message}\n${others.join(', ')}: not accepted, even from the cache: the vendor did not produce that build, and only stacks with Custody.lab() run such builds`,
      `${error.fix}\nOr accept a binary yourself, with Engine.file({ name, version, path, sha256 }); \`npx quorate engine list\` shows those in the cache.`,
      { cause: error },
    );
  }
}

/**
 * Acquires one of an entry's artifacts, from the cache or from a source. Only one process at a time uses the sources.
 */
export async function acquireEntry(
  entry: LockEntry,
  enginesDir: string,
  options: Omit<AcquireOptions, 'policy'>,
): Promise<CachedEngine> {
  const { env = process.env, onProgress, signal } = options;
  const cacheDir = options.cacheDir ?? engineCacheDir(env);
  const cached = await findCached(cacheDir, entry);
  if (cached !== null) return cached;

  const mirror = options.mirror ?? env['QUORATE_ENGINE_MIRROR'];
  const context: SourceContext = { entry, enginesDir, mirror, env, onProgress, signal };
  // Concurrent callers share one download or build.
  const lock = join(cacheDir, `.${cacheKey(entry)}.lock`);
  try {
    signal?.throwIfAborted();
    await mkdir(cacheDir, { recursive: true });
    return await withFileLock(lock, { onWait: reportingWait(context), pollMs: 200 }, async () => {
      const made = await findCached(cacheDir, entry);
      if (made !== null) return made;
      await removeDrafts(cacheDir, entry);
      return await fromSources(cacheDir, context);
    });
  } catch (error) {
    throw orDiskFull(error, cacheDir);
  }
}

/** Reports each holder once, and ends the wait when the signal is aborted. */
function reportingWait({ onProgress, signal }: SourceContext): (holder: LockHolder | undefined) => void {
  let reported: string | undefined;
  return (holder) => {
    signal?.throwIfAborted();
    if (holder === undefined || holder.nonce === reported) return;
    reported = holder.nonce;
    onProgress?.({ type: 'waiting', pid: holder.pid, since: new Date(holder.since).toISOString() });
  };
}
