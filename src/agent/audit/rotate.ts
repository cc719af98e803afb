import { existsSync, lstatSync, mkdirSync, renameSync, rmdirSync, rmSync } from 'node:fs';

/** How much room an audit log may take. */
export interface AuditRoom {
  /** Size in bytes at which the log is rotated. */
  readonly largest: number;
  /** Number of rotated files that are kept; `.1` is the newest. */
  readonly kept: number;
}

/** About 300 MB in total. An engine whose audit log fills the disk stops serving requests. */
export const ROOM: AuditRoom = { largest: 32 * 1024 * 1024, kept: 8 };

/**
 * Files beyond the kept ones: one that may not be deleted yet, and one that the engine opened before it was blocked.
 */
const SPARE = 2;

/** How rotation reaches the engine, and what it may delete. */
export interface AuditKeeping {
  /** Makes the engine reopen its log files (SIGHUP). */
  readonly reopen: () => Promise<void>;
  /** Whether a surplus log file may be deleted. @default every file may */
  readonly mayDelete?: (path: string) => boolean;
  readonly room?: AuditRoom;
}

/** Paths of the rotated files, oldest first, whether they exist or not. */
export function laidAside(path: string, { kept }: Pick<AuditRoom, 'kept'> = ROOM): string[] {
  return Array.from({ length: kept + SPARE }, (_, index) => `${path}.${kept + SPARE - index}`);
}

/** Whether a directory blocks the audit log, so that the engine refuses requests: see {@link rotateAudit}. */
export function isClosed(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false })?.isDirectory() === true;
}

/**
 * Rotates an audit log that has grown too large, and deletes the oldest file. The engine writes to the renamed file
 * until it is told to reopen its files, so no line is lost.
 *
 * While the oldest file may not be deleted, a directory takes the place of the log. An engine that cannot open its only
 * audit device refuses every request that is audited; it tries again at each one, and recovers by itself once the
 * directory is gone (Vault's `sink_file.go`, OpenBao's `audit/file`).
 */
export async function rotateAudit(
  path: string,
  { reopen, mayDelete = () => true, room = ROOM }: AuditKeeping,
): Promise<void> {
  const paths = laidAside(path, room);
  const tooMany = () => paths.slice(0, SPARE).filter((path) => existsSync(path));
  const freeSpace = () => {
    for (const path of tooMany()) if (mayDelete(path)) rmSync(path, { force: true });
  };
  freeSpace();
  const found = lstatSync(path, { throwIfNoEntry: false });
  const isFull = found?.isFile() === true && found.size >= room.largest && tooMany().length < SPARE;
  if (isFull) {
    for (const [index, path] of paths.entries()) {
      const older = paths[index - 1];
      if (older !== undefined && existsSync(path)) renameSync(path, older);
    }
    renameSync(path, paths.at(-1) ?? path);
    freeSpace();
  }
  const shallClose = tooMany().length > 0;
  const opens = !shallClose && isClosed(path);
  const closes = shallClose && !existsSync(path);
  if (closes) mkdirSync(path);
  if (opens) rmdirSync(path);
  if (isFull || opens || closes) await reopen();
}
