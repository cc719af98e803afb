import { textOf } from '../../lib/index.js';

const BLOCK = /-----BEGIN PGP ([A-Z ]+)-----(.*?)-----END PGP \1-----/gs;
/** First byte of an exported key: the tag of a public or secret key packet, in the old or the new packet format. */
const KEY_PACKETS = [0x98, 0x99, 0x9a, 0xc6, 0x94, 0x95, 0x96, 0xc5];

/**
 * Finds PGP keys in a file or text and returns them as binary OpenPGP. The input is a binary key, text with armored
 * blocks, or base64 of a binary key. Blocks may come from mails: quoted, indented, or with `=` written as `=3D`.
 */
export function keyBlocks(input: string | Uint8Array): Uint8Array[] {
  if (typeof input !== 'string' && isKey(input)) return [input];
  const text = typeof input === 'string' ? input : textOf(input);
  const blocks = [...text.matchAll(BLOCK)].map(([, , body = '']) => decoded(body));
  if (blocks.length > 0) return blocks;
  const bare = text.replaceAll(/\s/g, '');
  const bytes = bytesOf(/^[A-Za-z0-9+/]+={0,2}$/.test(bare) ? bare : '');
  return isKey(bytes) ? [bytes] : [];
}

function isKey([first]: Uint8Array): boolean {
  return first !== undefined && KEY_PACKETS.includes(first);
}

/** Decodes an armored body without its headers ("Version: …") and its checksum, which the key's signatures replace. */
function decoded(body: string): Uint8Array {
  const lines = body.split(/\r\n|\r|\n/).map((line) => line.replace(/^[\s>|]+/, '').trimEnd());
  const data = lines.filter((line) => !line.includes(': ') && !line.startsWith('=') && !line.endsWith(':'));
  return bytesOf(data.map((line) => line.replace(/(=3D){1,2}$/, '=')).join(''));
}

function bytesOf(base64: string): Uint8Array {
  return Uint8Array.from(Buffer.from(base64, 'base64'));
}
