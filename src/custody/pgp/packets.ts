import { createHash } from 'node:crypto';

const TAG = { secretKey: 5, publicKey: 6, userId: 13 } as const;

/** An intact key of a version that no engine reads. */
export class UnsupportedKey extends Error {}

/** One exported key, with what its packets tell without cryptography. */
export interface ExportedKey {
  /** Binary OpenPGP. */
  readonly bytes: Uint8Array;
  readonly isPrivate: boolean;
  /** Hexadecimal. */
  readonly fingerprint: string;
  /** The first user id; undefined if there is none. */
  readonly userId: string | undefined;
}

/**
 * Splits a key ring into keys. A stack is synthesized synchronously, and OpenPGP.js is asynchronous, so this small
 * parser is used there. OpenPGP.js checks every key later, before anything is created.
 *
 * @throws Error when the bytes are not complete keys of version 4 or 6 (RFC 9580, section 4.2).
 */
export function keysIn(ring: Uint8Array): ExportedKey[] {
  const keys: { begin: number; tag: number; body: Uint8Array; userId?: string }[] = [];
  for (let at = 0; at < ring.length; ) {
    const { tag, body, end } = packetAt(ring, at);
    const last = keys.at(-1);
    if (tag === TAG.publicKey || tag === TAG.secretKey) keys.push({ begin: at, tag, body });
    else if (last === undefined) throw new Error('it begins with no key');
    else if (tag === TAG.userId) last.userId ??= Buffer.from(body).toString('utf8');
    at = end;
  }
  return keys.map(({ begin, tag, body, userId }, index) => {
    const isPrivate = tag === TAG.secretKey;
    return {
      bytes: ring.subarray(begin, keys[index + 1]?.begin),
      isPrivate,
      fingerprint: isPrivate ? '' : fingerprintOf(body),
      userId,
    };
  });
}

function packetAt(bytes: Uint8Array, at: number): { tag: number; body: Uint8Array; end: number } {
  const [head = 0, one = 0, two = 0] = bytes.subarray(at, at + 3);
  const number = (from: number, size: number) => Buffer.from(bytes.subarray(from, from + size)).readUIntBE(0, size);
  const packet = (tag: number, begin: number, length: number) => {
    const end = begin + length;
    if (end > bytes.length) throw new Error('it is cut off');
    return { tag, body: bytes.subarray(begin, end), end };
  };
  if ((head & 0x80) === 0) throw new Error('it is not OpenPGP');
  if ((head & 0x40) === 0) {
    // Old packet format: the first byte says how many bytes the length has. 3 means "until the end of the file".
    const size = [1, 2, 4][head & 3];
    if (size === undefined) throw new Error('it has no length');
    return packet((head >> 2) & 15, at + 1 + size, number(at + 1, size));
  }
  if (one < 192) return packet(head & 63, at + 2, one);
  if (one < 224) return packet(head & 63, at + 3, ((one - 192) << 8) + two + 192);
  if (one < 255) throw new Error('it comes in parts');
  return packet(head & 63, at + 6, number(at + 2, 4));
}

/** RFC 9580, section 5.5.4. */
function fingerprintOf(body: Uint8Array): string {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(body.length);
  if (body[0] === 4)
    return createHash('sha1').update(Buffer.of(0x99)).update(length.subarray(2)).update(body).digest('hex');
  if (body[0] === 6) return createHash('sha256').update(Buffer.of(0x9b)).update(length).update(body).digest('hex');
  throw new UnsupportedKey(`version ${body[0]}`);
}
