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
  await scanText(archive, OVERLAP, (text) => {
    for (const [, generation, fingerprint = ''] of text.matchAll(KEY_ID)) {
      sums = { fingerprint, generation: Number(generation) };
      if (fingerprints.includes(fingerprint)) storage ??= sums;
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

/** The storage entry with the sealed root key, and the id of the key that sealed it, which the engine writes in clear. */
const SEALED_ROOT_KEY = /core\/hsm\/barrier-unseal-keys.{0,512}?g\d+-([0-9a-f]{16})/s;
/** Longer than any match. */
const ENTRY_OVERLAP = 1024;

/**
 * The fingerprint of the peer seal's master key that opens a snapshot; null when it has another seal. The seal's type
 * does not tell: the engine records a peer seal as `static` or `transit`.
 */
export async function peerFingerprintIn(archive: string): Promise<string | null> {
  let fingerprint: string | undefined;
  await scanText(archive, ENTRY_OVERLAP, (text) => {
    fingerprint ??= SEALED_ROOT_KEY.exec(text)?.[1];
  });
  return fingerprint ?? null;
}

/** Reads an archive as pieces of text. Each begins with the last `overlap` characters of the one before. */
async function scanText(archive: string, overlap: number, seen: (text: string) => void): Promise<void> {
  await pipeline(createReadStream(archive), createGunzip(), async (chunks: AsyncIterable<Buffer>) => {
    let rest = '';
    for await (const chunk of chunks) {
      const text = rest + chunk.toString('latin1');
      seen(text);
      rest = text.slice(-overlap);
    }
  });
}
