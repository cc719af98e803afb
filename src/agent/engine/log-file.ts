import { closeSync, constants, ftruncateSync, readSync, writeFileSync } from 'node:fs';
import { createPrivateFile } from '../../lib/atomic-file.js';
import { withForeignFile } from '../foreign-file.js';

const LARGEST_BYTES = 16 * 1024 * 1024;
const PIECE_BYTES = 1024 * 1024;
const TAIL_BYTES = 4096;

/**
 * Keeps the engine's log from filling the disk: when it is too large, it is copied to `.1` and truncated. The engine
 * opened it for appending, so at most the lines of that moment are lost. On an error the log is left as it is and keeps
 * growing.
 */
export function rotateLog(path: string): void {
  try {
    withForeignFile(
      path,
      (log, { size }) => {
        if (size < LARGEST_BYTES) return;
        copy(log, `${path}.1`);
        ftruncateSync(log, 0);
      },
      constants.O_RDWR,
    );
  } catch {}
}

function copy(from: number, path: string): void {
  const to = createPrivateFile(path);
  try {
    const piece = Buffer.alloc(PIECE_BYTES);
    for (let at = 0, read = -1; read !== 0; at += read) {
      read = readSync(from, piece, 0, PIECE_BYTES, at);
      writeFileSync(to, piece.subarray(0, read));
    }
  } finally {
    closeSync(to);
  }
}

/** How engines report errors: through their logger, or as plain text when the start fails. */
const COMPLAINT = /\[ERROR\]|^(error|unknown|panic|fatal error)\b/i;

/** A line of a log in JSON as the engine writes it in its standard format; any other line as it is. */
function standard(line: string): string {
  if (!line.startsWith('{"@')) return line;
  try {
    const { '@timestamp': time, '@level': level, '@module': module, '@message': message, ...rest } = JSON.parse(line);
    const values = Object.entries(rest).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
    return `${time} [${level.toUpperCase()}] ${[module, message, values.join(' ')].filter(Boolean).join(': ')}`;
  } catch {
    return line;
  }
}

/** The end of the log, in the standard format; empty when there is none. */
export function tailOf(path: string, bytes = TAIL_BYTES): string {
  const tail = withForeignFile(path, (log, { size }) => {
    const buffer = Buffer.alloc(Math.min(size, bytes));
    readSync(log, buffer, 0, buffer.byteLength, size - buffer.byteLength);
    return buffer.toString('utf8');
  });
  return (tail ?? '').split('\n').map(standard).join('\n');
}

/** The engines' logger writes a value of several lines below its entry: `  error=`, then each line after `  | `. */
const CONTINUATION = /(?:\n {2}(?:\| ?|(?=\w+=)))+/g;

/** The entries in these lines of the log, each on one line and in the standard format. */
export function logEntries(lines: readonly string[]): string[] {
  return lines.map(standard).join('\n').replace(CONTINUATION, ' ').split('\n');
}

/** The last error in the log as one line, or null. */
export function lastErrorLine(path: string): string | null {
  const last = logEntries(tailOf(path).split('\n')).findLast((line) => COMPLAINT.test(line));
  return last?.slice(0, 500) ?? null;
}
