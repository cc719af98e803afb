import { isUtf8 } from 'node:buffer';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { QuorateError } from '../protocol/index.js';

/**
 * Decodes as the WHATWG Encoding Standard does: in the encoding of the byte-order mark, which is removed, or else as
 * UTF-8. Invalid bytes become U+FFFD, so this is only for searching in data that may be binary or incomplete.
 */
export function decodeText(bytes: Uint8Array): string {
  return legacyHookDecode(bytes);
}

/**
 * The text of a user's file: UTF-8, or UTF-16 with a byte-order mark.
 *
 * @throws QuorateError `QRT-ENCODING` for anything else, without quoting the content
 */
export function textOf(bytes: Uint8Array, name = 'the file'): string {
  const text = decodeText(bytes);
  // UTF-16 without a mark is often valid UTF-8, with a NUL next to every letter.
  const invalid = text.search(isUtf8(bytes) ? /\0/ : /[\0\uFFFD]/);
  if (invalid < 0) return text;
  const line = text.slice(0, invalid).split('\n').length;
  throw new QuorateError(
    'QRT-ENCODING',
    `${name} is not text in UTF-8, or in UTF-16 with a byte-order mark: line ${line} has an invalid byte`,
    'Save it as UTF-8.',
  );
}
