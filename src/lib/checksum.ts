import { createHash, type Hash } from 'node:crypto';
import { open } from 'node:fs/promises';

const PIECE_BYTES = 1024 * 1024;

/** SHA-256 in hexadecimal. */
export function hexSha256(content: Uint8Array | string): string {
  return createHash('sha256').update(content).digest('hex');
}

/** SHA-256 of a file in hexadecimal. The file is streamed. @param also another hash, which gets the same bytes */
export async function sha256Of(file: string, signal?: AbortSignal, also?: Hash): Promise<string> {
  const hash = createHash('sha256');
  // One buffer for the whole file: a new one for every piece would stay in memory until it is collected.
  const buffer = Buffer.allocUnsafe(PIECE_BYTES);
  const handle = await open(file);
  try {
    for (;;) {
      signal?.throwIfAborted();
      const { bytesRead } = await handle.read(buffer, 0, buffer.length, null);
      if (bytesRead === 0) return hash.digest('hex');
      hash.update(buffer.subarray(0, bytesRead));
      also?.update(buffer.subarray(0, bytesRead));
    }
  } finally {
    await handle.close();
  }
}
