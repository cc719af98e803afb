import { isUtf8 } from 'node:buffer';
import { gunzipSync } from 'node:zlib';
import { decodeText } from '../../lib/index.js';
import { digestOf } from '../../schema/index.js';
import { parseExact } from './exact.js';

/** Compressed documents that unpack to more bytes than this are named by their digest instead. */
const LARGEST = 16 * 1024 * 1024;

const BASE64 = /^[A-Za-z0-9+/\r\n]+={0,2}$/;

/** The text inside base64 and gzip, as in user data; undefined when the text is not encoded, or contains no text. */
export function decoded(text: string): string | undefined {
  if (text.length < 16 || !BASE64.test(text.trimEnd())) return undefined;
  const compact = text.replace(/\s+/g, '');
  if (compact.length % 4 !== 0) return undefined;
  const bytes = Buffer.from(compact, 'base64');
  return bytes[0] === 0x1f && bytes[1] === 0x8b ? unpacked(bytes) : textOf(bytes);
}

/** Text that is a JSON object or list, parsed; undefined for anything else. */
export function parseEmbedded(text: unknown): unknown {
  if (typeof text !== 'string' || !/^\s*[[{]/.test(text)) return undefined;
  try {
    return parseExact(text);
  } catch {
    return undefined;
  }
}

/** True for text that is nothing but text: no JSON, no lines, nothing encoded. Most values of a plan are. */
export function isPlain(text: string): boolean {
  return !/^\s*[[{]|\n/.test(text) && decoded(text) === undefined;
}

/** True for text of three lines or more, which is treated as a document and not as a value. */
export function isDocument(text: string): boolean {
  return /\n[^\n]*\n/.test(text);
}

function unpacked(bytes: Buffer): string | undefined {
  try {
    return textOf(gunzipSync(bytes, { maxOutputLength: LARGEST }));
  } catch (error) {
    const isLarge = error instanceof RangeError && 'code' in error && error.code === 'ERR_BUFFER_TOO_LARGE';
    // Secrets inside cannot be found, so that the text itself must not be shown.
    return isLarge ? `compressed document of more than 16 MiB, ${digestOf(bytes.toString('base64'))}` : undefined;
  }
}

/** Text only when it is one: valid UTF-8 without control characters of binary formats. */
function textOf(bytes: Buffer): string | undefined {
  if (!isUtf8(bytes)) return undefined;
  const text = decodeText(bytes);
  // biome-ignore lint/suspicious/noControlCharactersInRegex: control characters tell binary data from text
  return /[\u0000-\u0008\u000e-\u001a]/.test(text) ? undefined : text;
}
