import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { PassThrough, type Readable } from 'node:stream';
import { type ArchiveInfo, type EntryListener, inBatches, readArchive } from './verify/archive.js';
import { digestOfKeys } from './verify/sealed-keys.js';

/**
 * How much is written between two syncs. A single sync at the end would hold up the engine, whose log is often on this
 * disk.
 */
const SYNC_BYTES = 4 * 1024 * 1024;

/** An archive that was received and verified. */
export interface Received extends ArchiveInfo {
  /** Bytes. */
  readonly size: number;
  /** Hexadecimal. */
  readonly sha256: string;
  /** See {@link digestOfKeys}. */
  readonly sealedKeys: string;
}

/**
 * Writes an archive to a new file, durably, and verifies it while it arrives. Only the part that is being written is in
 * memory.
 *
 * @throws QuorateError `QRT-SNAPSHOT-BROKEN`, as soon as an error is found
 */
export async function receive(archive: Readable, path: string, seen?: EntryListener): Promise<Received> {
  const file = await open(path, 'wx', 0o600);
  const hash = createHash('sha256');
  const copy = new PassThrough();
  const verified = readArchive(copy, seen);
  const ended = verified.then(nothing, nothing);
  let size = 0;
  let unsynced = 0;
  try {
    for await (const chunk of inBatches(archive)) {
      hash.update(chunk);
      await file.writeFile(chunk);
      size += chunk.length;
      unsynced += chunk.length;
      if (unsynced >= SYNC_BYTES) {
        await file.datasync();
        unsynced = 0;
      }
      if (copy.destroyed) await verified;
      else if (!copy.write(chunk)) await Promise.race([once(copy, 'drain').catch(nothing), ended]);
    }
    copy.end();
    const { info, keys } = await verified;
    await file.sync();
    return { ...info, size, sha256: hash.digest('hex'), sealedKeys: digestOfKeys(keys) };
  } finally {
    copy.destroy();
    await ended;
    await file.close();
  }
}

function nothing(): void {}
