import { readFile, stat } from 'node:fs/promises';
import * as z from 'zod';
import { sha256Of, writeFileAtomically } from '../../../lib/index.js';
import { type Artefact, programSum } from '../lock/lock-file.js';
import type { CachePaths } from './cache-dir.js';

/**
 * Checksum, size and times of a verified program. While size and times are unchanged, the program is not hashed again:
 * hashing takes longer than everything else that a deploy does with an engine.
 */
const engineStamp = z.object({
  schema: z.literal(1),
  /** Checksum of the artifact in the lock, which is the archive or the built program. */
  artefact: z.string(),
  /** Checksum of the program. */
  sha256: z.string(),
  size: z.number(),
  mtime_ms: z.number(),
  inode: z.number(),
});
export type EngineStamp = z.infer<typeof engineStamp>;

/** Writes the stamp of a program that was just verified. */
export async function writeStamp(paths: CachePaths, artefact: Artefact, sha256: string): Promise<void> {
  const stamp: EngineStamp = { schema: 1, artefact: artefact.sha256, sha256, ...(await statsOf(paths.program)) };
  await writeFileAtomically(paths.stamp, `${JSON.stringify(stamp)}\n`, { mode: 0o644 });
}

/** The stamp, if it belongs to this artifact; null if the place has no usable program. */
export async function readStamp(paths: CachePaths, artefact: Artefact): Promise<EngineStamp | null> {
  try {
    const stamp = engineStamp.parse(JSON.parse(await readFile(paths.stamp, 'utf8')));
    return stamp.artefact === artefact.sha256 && stamp.sha256 === expectedProgram(artefact, stamp) ? stamp : null;
  } catch {
    return null;
  }
}

/** Whether the program is unchanged since the stamp was written. `thorough` hashes it in any case. */
export async function isIntact(paths: CachePaths, stamp: EngineStamp, thorough: boolean): Promise<boolean> {
  const now = await statsOf(paths.program).catch(() => null);
  if (now === null || now.size !== stamp.size) return false;
  const same = now.mtime_ms === stamp.mtime_ms && now.inode === stamp.inode;
  return same && !thorough ? true : (await sha256Of(paths.program)) === stamp.sha256;
}

/** Checksum that the program must have. If the lock has only the archive's checksum, the stamp's own counts. */
function expectedProgram(artefact: Artefact, stamp: EngineStamp): string {
  return programSum(artefact) ?? stamp.sha256;
}

// The ctime and the link count are left out, because images hard-link the program, which changes both.
async function statsOf(program: string): Promise<Pick<EngineStamp, 'size' | 'mtime_ms' | 'inode'>> {
  const { size, mtimeMs, ino } = await stat(program);
  return { size, mtime_ms: mtimeMs, inode: ino };
}
