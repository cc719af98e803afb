import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { QuorateError } from '../schema/index.js';

/** A key of a peer seal. */
interface PeerKeyName {
  /** Of its master key. */
  readonly fingerprint: string;
  readonly generation: number;
}

/** The keys of a peer seal in a snapshot. They differ in one that was taken during a rotation. */
interface SnapshotKeys<Key> {
  /** Seals the root key, without which the data cannot be read. */
  readonly storage: Key;
  /** Seals the checksums, which the engine checks unless the restore is forced. */
  readonly sums: Key;
}

const KEY_ID = /g(\d+)-([0-9a-f]{16})/g;
/** Longer than the id of any key. */
const OVERLAP = 40;

/**
 * Reads which keys open a snapshot. The engine writes the id of a key in clear beside what it seals; the storage comes
 * first in the archive, and the checksums last.
 *
 * @throws QuorateError `QRT-SNAPSHOT-OTHER-SEAL` when nothing in it is sealed with one of these master keys
 */
export async function peerKeysIn(archive: string, fingerprints: readonly string[]): Promise<SnapshotKeys<PeerKeyName>> {
  let storage: PeerKeyName | undefined;
  let sums: PeerKeyName | undefined;
  await pipeline(createReadStream(archive), createGunzip(), async (chunks: AsyncIterable<Buffer>) => {
    let rest = '';
    for await (const chunk of chunks) {
      const text = rest + chunk.toString('latin1');
      for (const [, generation, fingerprint = ''] of text.matchAll(KEY_ID)) {
        sums = { fingerprint, generation: Number(generation) };
        if (fingerprints.includes(fingerprint)) storage ??= sums;
      }
      rest = text.slice(-OVERLAP);
    }
  });
  if (storage !== undefined && sums !== undefined) return { storage, sums };
  throw new QuorateError(
    'QRT-SNAPSHOT-OTHER-SEAL',
    `the snapshot is not sealed with the key ${fingerprints.join(' or ')} of this peer seal`,
    'Only the key that sealed it can decrypt it: choose a snapshot of this cluster. Nothing was changed.',
  );
}

/** The generations of {@link peerKeysIn}, for a snapshot whose master key is known. */
export async function generationsIn(archive: string, fingerprint: string): Promise<SnapshotKeys<number>> {
  const { storage, sums } = await peerKeysIn(archive, [fingerprint]);
  return { storage: storage.generation, sums: sums.generation };
}
