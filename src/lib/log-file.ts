import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import { onCode } from '../protocol/index.js';

const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY } = constants;

/** A part of a file, and the offset of its first byte. */
export interface FilePart {
  readonly start: number;
  readonly bytes: Buffer;
}

/**
 * Reads at most `length` bytes of a log that a less privileged user writes. A symbolic link, a pipe and a file with a
 * second name count as missing: they could expose another file, or block the reader.
 *
 * @param start offset in bytes. @default the end of the file is read
 * @returns null when there is no such file
 */
export async function readLogFile(path: string, length: number, start?: number): Promise<FilePart | null> {
  const file = await open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK).catch(onCode(null, 'ENOENT', 'ELOOP', 'ENXIO'));
  if (file === null) return null;
  try {
    const found = await file.stat();
    if (!found.isFile() || found.nlink !== 1) return null;
    const from = start ?? Math.max(0, found.size - length);
    const buffer = Buffer.alloc(Math.max(0, Math.min(length, found.size - from)));
    const { bytesRead } = await file.read(buffer, 0, buffer.byteLength, from);
    return { start: from, bytes: buffer.subarray(0, bytesRead) };
  } finally {
    await file.close();
  }
}

/** The text of the last part of a log, without the line that the part begins in the middle of. */
export function fromFirstLine({ start, bytes }: FilePart): string {
  const text = bytes.toString('utf8');
  return start === 0 ? text : text.replace(/^[^\n]*\n?/, '');
}
