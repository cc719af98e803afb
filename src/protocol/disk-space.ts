const GIB = 1024 ** 3;
/** This much free space is enough on every disk. */
const LITTLE_BYTES = 2 * GIB;
/** On a small disk, this part of it is enough. */
const LITTLE_PART = 0.05;

/** Bytes that have to be free on a disk of this size: an engine without room takes part in no write. */
export function freeBytesNeeded(sizeBytes: number): number {
  return Math.min(LITTLE_BYTES, sizeBytes * LITTLE_PART);
}
