import { readSync } from 'node:fs';
import { hexSha256 } from '../../lib/checksum.js';
import { withForeignFile } from '../foreign-file.js';
import { laidAside } from './rotate.js';

/** The first bytes identify a log file: every line begins with a time in nanoseconds, so no two files share them. */
const HEAD_BYTES = 64;
const BATCH_BYTES = 1024 * 1024;
const NEWLINE = 0x0a;

/** How far a node's audit log was shipped. It stays valid when the file is rotated. */
export interface Position {
  /** Hash of the file's first bytes; null before the first line was shipped. */
  readonly file: string | null;
  readonly offset: number;
}

/** The next lines to ship, and the position after them. */
export interface Batch {
  readonly lines: Buffer;
  readonly next: Position;
  /** Whether lines between the last position and these were deleted before they were shipped. */
  readonly gap: boolean;
}

interface LogFile {
  readonly path: string;
  readonly id: string;
  readonly size: number;
}

/** Whole lines after this position, oldest first; undefined when there are none. */
export function nextBatch(log: string, position: Position): Batch | undefined {
  const files = filesOf(log);
  const known = files.findIndex(({ id }) => id === position.file);
  const gap = position.file !== null && known === -1 && files.length > 0;
  for (const [index, file] of files.slice(Math.max(0, known)).entries()) {
    const offset = index === 0 && known !== -1 ? position.offset : 0;
    const lines = wholeLines(file.path, offset);
    if (lines.length > 0) return { lines, gap, next: { file: file.id, offset: offset + lines.length } };
  }
  return undefined;
}

/** Number of bytes after this position. */
export function pendingBytes(log: string, position: Position): number {
  const files = filesOf(log);
  const known = files.findIndex(({ id }) => id === position.file);
  const left = files.slice(Math.max(0, known)).reduce((sum, { size }) => sum + size, 0);
  return known === -1 ? left : Math.max(0, left - position.offset);
}

/** Whether the whole file was shipped, so that it can be deleted. */
export function isShipped(log: string, position: Position, path: string): boolean {
  const files = filesOf(log);
  const known = files.findIndex(({ id }) => id === position.file);
  return files.findIndex((file) => file.path === path) < known;
}

/**
 * The files of the log, oldest first. After a rotation the engine writes to the renamed file until it opens the new
 * one, so the old file is complete before the new one has a line.
 */
function filesOf(log: string): LogFile[] {
  return [...laidAside(log), log].flatMap((path) => {
    const head = Buffer.alloc(HEAD_BYTES);
    const size = withForeignFile(path, (file, found) =>
      readSync(file, head, 0, HEAD_BYTES, 0) < HEAD_BYTES ? undefined : found.size,
    );
    if (size === undefined) return [];
    return [{ path, size, id: hexSha256(head).slice(0, 16) }];
  });
}

function wholeLines(path: string, offset: number): Buffer {
  const found = withForeignFile(path, (file) => {
    for (let size = BATCH_BYTES; ; size *= 2) {
      const buffer = Buffer.alloc(size);
      const read = readSync(file, buffer, 0, size, offset);
      const end = buffer.subarray(0, read).lastIndexOf(NEWLINE) + 1;
      if (end > 0 || read < size) return buffer.subarray(0, end);
    }
  });
  return found ?? Buffer.alloc(0);
}
