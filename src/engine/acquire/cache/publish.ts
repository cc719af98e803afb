import { chmod, mkdtemp, open, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { sha256Of, terminate } from '../../../lib/index.js';
import { checksumMismatch } from '../failures.js';
import { type Artefact, type LockEntry, programSum } from '../lock/lock-file.js';
import { releaseName } from '../release.js';
import { type CachedEngine, type CachePaths, cacheKey, cachePaths, pathsIn } from './cache-dir.js';
import { writeStamp } from './stamp.js';

/** File with the pid of a running build. If this process is killed, a later one uses it to end the build. */
export const BUILD_PID_FILE = 'build.pid';

/**
 * Adds a program to the cache. `fill` puts the verified program into a draft directory, which is then renamed, so that the
 * cache never contains an incomplete program. The draft of a failed attempt is deleted.
 */
export async function publish(
  cacheDir: string,
  entry: LockEntry,
  artefact: Artefact,
  fill: (draft: CachePaths) => Promise<void>,
): Promise<CachedEngine> {
  const final = cachePaths(cacheDir, entry, artefact.source);
  const draft = pathsIn(await mkdtemp(join(cacheDir, draftPrefix(entry))), entry);
  try {
    await fill(draft);
    await chmod(draft.program, 0o755);
    await flush(draft.program);
    const sha256 = await sha256Of(draft.program);
    requireLocked(entry, artefact, sha256);
    await writeStamp(draft, artefact, sha256);
    await rm(join(draft.dir, BUILD_PID_FILE), { force: true });
    await rm(final.dir, { recursive: true, force: true });
    await rename(draft.dir, final.dir);
    return { path: final.program, sha256, source: artefact.source };
  } finally {
    await rm(draft.dir, { recursive: true, force: true });
  }
}

/** Removes the drafts of killed processes. Call it only while holding the release's turn. */
export async function removeDrafts(cacheDir: string, entry: LockEntry): Promise<void> {
  const names = await readdir(cacheDir);
  for (const name of names.filter((candidate) => candidate.startsWith(draftPrefix(entry)))) {
    const dir = join(cacheDir, name);
    await terminate(join(dir, BUILD_PID_FILE), { graceMs: 2_000 });
    await rm(dir, { recursive: true, force: true });
  }
}

const draftPrefix = (entry: LockEntry): string => `.draft-${cacheKey(entry)}-`;

/** Final check: whichever source delivered the program, only one with a checksum from the lock gets into the cache. */
function requireLocked(entry: LockEntry, artefact: Artefact, sha256: string): void {
  const expected = programSum(artefact);
  if (expected === undefined || expected === sha256) return;
  throw checksumMismatch(
    `${releaseName(entry)} from ${artefact.source}`,
    expected,
    sha256,
    'Nothing was kept. Find out why before trying again: another toolchain, a changed recipe, or a tampered download.',
  );
}

/** Writes the program to disk, because after a power failure an incomplete program could have a valid stamp. */
export async function flush(path: string): Promise<void> {
  const file = await open(path, 'r');
  try {
    await file.sync();
  } finally {
    await file.close();
  }
}
