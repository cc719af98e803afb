import { createHash } from 'node:crypto';
import { readSync } from 'node:fs';
import type { AuditPosition } from '../../protocol/index.js';
import { withForeignFile } from '../foreign-file.js';
import { laidAside } from './rotate.js';

const PIECE_BYTES = 64 * 1024;
const BATCH_BYTES = 1024 * 1024;
const NEWLINE = 0x0a;

/** The next lines to ship, and the position after them. */
export interface Batch {
  readonly lines: Buffer;
  readonly next: AuditPosition;
  /** Whether lines between the last position and these were deleted before they were shipped. */
  readonly gap: boolean;
}

interface LogFile {
  readonly path: string;
  readonly id: string;
  readonly size: number;
}

/**
 * Whole lines after this position, oldest first; undefined when there are none.
 *
 * @param most bytes, unless a single line has more
 */
export function nextBatch(log: string, position: AuditPosition, most = BATCH_BYTES): Batch | undefined {
  const files = filesOf(log);
  const known = files.findIndex(({ id }) => id === position.file);
  const gap = position.file !== null && known === -1 && files.length > 0;
  for (const [index, file] of files.slice(Math.max(0, known)).entries()) {
    const offset = index === 0 && known !== -1 ? position.offset : 0;
    const lines = wholeLines(file.path, offset, most);
    if (lines.length > 0) return { lines, gap, next: { file: file.id, offset: offset + lines.length } };
  }
  return undefined;
}

/** Number of bytes after this position. */
export function pendingBytes(log: string, position: AuditPosition): number {
  const files = filesOf(log);
  const known = files.findIndex(({ id }) => id === position.file);
  const left = files.slice(Math.max(0, known)).reduce((sum, { size }) => sum + size, 0);
  return known === -1 ? left : Math.max(0, left - position.offset);
}

/** Whether the whole file was shipped, so that it can be deleted. */
export function isShipped(log: string, position: AuditPosition, path: string): boolean {
  const files = filesOf(log);
  const known = files.findIndex(({ id }) => id === position.file);
  return files.findIndex((file) => file.path === path) < known;
}

/**
 * The files of the log, oldest first. After a rotation the engine writes to the renamed file until it opens the new
 * one, so the old file is complete before the new one has a line.
 */
function filesOf(log: string): LogFile[] {
  const buffer = Buffer.alloc(PIECE_BYTES);
  const identify = (path: string) =>
    withForeignFile(path, (file, { size }) => {
      const id = digestOfFirstLine(file, buffer);
      return id === undefined ? undefined : { path, size, id };
    });
  return [...laidAside(log), log].flatMap((path) => identify(path) ?? []);
}

/**
 * The whole first line identifies a log file, because it has the id of a request. No fixed number of bytes does: Vault
 * writes the token's fields and the request's body before that id. Undefined until the line is complete.
 */
function digestOfFirstLine(file: number, buffer: Buffer): string | undefined {
  const hash = createHash('sha256');
  for (let offset = 0; ; offset += buffer.length) {
    const piece = buffer.subarray(0, readSync(file, buffer, 0, buffer.length, offset));
    const end = piece.indexOf(NEWLINE);
    if (end !== -1) return hash.update(piece.subarray(0, end)).digest('hex').slice(0, 16);
    if (piece.length < buffer.length) return undefined;
    hash.update(piece);
  }
}

function wholeLines(path: string, offset: number, most: number): Buffer {
  const found = withForeignFile(path, (file, stats) => {
    for (let size = most; ; size *= 2) {
      const buffer = Buffer.alloc(Math.max(0, Math.min(size, stats.size - offset)));
      const read = readSync(file, buffer, 0, buffer.length, offset);
      const end = buffer.subarray(0, read).lastIndexOf(NEWLINE) + 1;
      if (end > 0 || read < size) return buffer.subarray(0, end);
    }
  });
  return found ?? Buffer.alloc(0);
}

/** The position after everything that the log has now. The line that is being written there may be incomplete. */
export function endOf(log: string): AuditPosition {
  const last = filesOf(log).at(-1);
  return { file: last?.id ?? null, offset: last?.size ?? 0 };
}
