import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { QuorateError } from '../schema/index.js';

/** The generations of a peer seal's key in a snapshot. They differ in one that was taken during a rotation. */
export interface SnapshotGenerations {
  /** Seals the root key, without which the data cannot be read. */
  readonly storage: number;
  /** Seals the checksums, which the engine checks unless the restore is forced. */
  readonly sums: number;
}

/** Longer than the id of any key. */
const OVERLAP = 40;

/**
 * Reads which keys open a snapshot. The engine writes the id of a key in clear beside what it seals; the storage comes
 * first in the archive, and the checksums last.
 *
 * @throws QuorateError `QRT-SNAPSHOT-OTHER-SEAL` when nothing in it is sealed with this master key
 */
export async function generationsIn(archive: string, fingerprint: string): Promise<SnapshotGenerations> {
  const id = new RegExp(`g(\\d+)-${fingerprint}`, 'g');
  const found: number[] = [];
  await pipeline(createReadStream(archive), createGunzip(), async (chunks: AsyncIterable<Buffer>) => {
    let rest = '';
    for await (const chunk of chunks) {
      const text = rest + chunk.toString('latin1');
      for (const [, generation] of text.matchAll(id)) found.push(Number(generation));
      rest = text.slice(-OVERLAP);
    }
  });
  const [storage, sums] = [found[0], found.at(-1)];
  if (storage !== undefined && sums !== undefined) return { storage, sums };
  throw new QuorateError(
    'QRT-SNAPSHOT-OTHER-SEAL',
    `the snapshot is not sealed with the key ${fingerprint} of this peer seal`,
    'Only the key that sealed it can decrypt it: choose a snapshot of this cluster. Nothing was changed.',
  );
}
