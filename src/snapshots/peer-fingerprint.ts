import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';

/** The storage entry with the sealed root key, and the id of the key that sealed it, which the engine writes in clear. */
const SEALED_ROOT_KEY = /core\/hsm\/barrier-unseal-keys.{0,512}?g\d+-([0-9a-f]{16})/s;
/** Longer than any match. */
const OVERLAP = 1024;

/**
 * The fingerprint of the peer seal's master key that opens a snapshot; null when it has another seal. The seal's type
 * does not tell: the engine records a peer seal as `static` or `transit`.
 */
export async function peerFingerprintIn(archive: string): Promise<string | null> {
  let fingerprint: string | undefined;
  await pipeline(createReadStream(archive), createGunzip(), async (chunks: AsyncIterable<Buffer>) => {
    let rest = '';
    for await (const chunk of chunks) {
      const text = rest + chunk.toString('latin1');
      fingerprint ??= SEALED_ROOT_KEY.exec(text)?.[1];
      rest = text.slice(-OVERLAP);
    }
  });
  return fingerprint ?? null;
}
