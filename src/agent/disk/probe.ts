import { open, statfs } from 'node:fs/promises';
import { DISK_REFUSALS, diskRefusalIn } from '../../protocol/index.js';

const BLOCK = Buffer.alloc(4_096, 1);
/** The last few blocks of a full disk would pass every trial, and take no more than a few requests. */
const LEAST_BYTES = 1024 * 1024;

/**
 * Tries whether a disk takes what is written to it. It has at most one trial under way, in a thread of the pool: a file
 * call on a disk that hangs cannot be interrupted.
 */
export class DiskProbe {
  /** How the last trial that ended has failed, for example `is full`. */
  refusal: string | undefined;
  #askedAt: number | null = null;

  /** @param file that is written, in a directory that exists */
  constructor(private readonly file: string) {}

  /** Starts a trial, unless one is under way. @param now milliseconds */
  async ask(now: number): Promise<void> {
    if (this.#askedAt !== null) return;
    this.#askedAt = now;
    // Any other error, such as a missing directory, says nothing about the disk.
    this.refusal = await this.#write().catch(diskRefusalIn);
    this.#askedAt = null;
  }

  /** For how long the disk has owed an answer, milliseconds; 0 when it owes none. */
  silentFor(now: number): number {
    return this.#askedAt === null ? 0 : now - this.#askedAt;
  }

  /** The block is given back, because overwriting one works on a full disk too. */
  async #write(): Promise<string | undefined> {
    const file = await open(this.file, 'a', 0o600);
    try {
      await file.appendFile(BLOCK);
      await file.datasync();
      await file.truncate(0);
    } finally {
      await file.close();
    }
    const { blocks, bfree, bavail, bsize } = await statfs(this.file);
    const free = process.getuid?.() === 0 ? bfree : bavail;
    return blocks > 0 && free * bsize < LEAST_BYTES ? DISK_REFUSALS.ENOSPC : undefined;
  }
}
