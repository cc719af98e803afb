// Reads the storage in a snapshot file, without verifying it.
import { createReadStream } from 'node:fs';
import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { extract } from 'tar-stream';
import { BATCH_BYTES, generationScan } from './archive.js';
import { KEY_ENTRIES } from './sealed-keys.js';

/** The member of an archive that has the storage. */
export const STATE = 'state.bin';

export function readInBatches(path: string): Readable {
  return createReadStream(path, { highWaterMark: BATCH_BYTES });
}

export async function* storageIn(path: string): AsyncGenerator<Buffer> {
  const entries = extract();
  pipeline(readInBatches(path), createGunzip({ chunkSize: BATCH_BYTES }), entries, () => undefined);
  for await (const entry of entries) {
    if (entry.header.name === STATE) return yield* entry as AsyncIterable<Buffer>;
    entry.resume();
  }
}

/** The root key as the seal has encrypted it. Entries are sorted, so this reads no secrets and no leases. */
export async function sealedRootKeyIn(path: string): Promise<Buffer | undefined> {
  const scan = generationScan();
  for await (const chunk of storageIn(path)) {
    scan.push(chunk);
    if (scan.get(KEY_ENTRIES.rootKey)) break;
  }
  return scan.get(KEY_ENTRIES.rootKey);
}
