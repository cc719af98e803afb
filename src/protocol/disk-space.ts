import { hasCode, QuorateError, reasonOf } from './errors.js';

const GIB = 1024 ** 3;
/** This much free space is enough on every disk. */
const LITTLE_BYTES = 2 * GIB;
/** On a small disk, this part of it is enough. */
const LITTLE_PART = 0.05;

/** Bytes that have to be free on a disk of this size: an engine without room takes part in no write. */
export function freeBytesNeeded(sizeBytes: number): number {
  return Math.min(LITTLE_BYTES, sizeBytes * LITTLE_PART);
}

/** The system errors with which a disk rejects writes, and what each says of its file system. */
export const DISK_REFUSALS = {
  ENOSPC: 'is full',
  EDQUOT: 'has no quota left',
  EROFS: 'is read-only',
  EIO: 'fails with I/O errors',
} as const;

/** What this error says of a file system, for example `is full`; undefined for any other error. */
export function diskRefusalIn(error: unknown): string | undefined {
  return Object.entries(DISK_REFUSALS).find(([code]) => hasCode(error, code))?.[1];
}

export const UNWRITABLE_FIX =
  'Free space or inodes on it (`df -h`, `df -i`). If it is read-only or fails, `dmesg` shows why: repair it, and mount it again or reboot.';

/** A disk's refusal as an error with its fix; any other error as it is. @param whose for example `the node's` */
export function withDiskFix(error: unknown, whose: string): unknown {
  const refusal = diskRefusalIn(error);
  if (refusal === undefined) return error;
  const message = `${whose} file system ${refusal} (${reasonOf(error)})`;
  return new QuorateError('QRT-DISK-UNWRITABLE', message, UNWRITABLE_FIX, { cause: error });
}
