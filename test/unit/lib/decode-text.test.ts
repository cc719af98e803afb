import fc from 'fast-check';
import { expect, test } from 'vitest';
import { textOf } from '../../../src/lib/index.js';

const TEXT = '-----BEGIN X-----\r\nAlice Müller 🔑\r\n';
const utf16 = (text: string) => Buffer.from(text, 'utf16le');

const FORMS = {
  'UTF-8': (text: string) => Buffer.from(text),
  'UTF-8 with a mark': (text: string) => Buffer.from(`\uFEFF${text}`),
  'UTF-16': (text: string) => utf16(`\uFEFF${text}`),
  'big-endian UTF-16': (text: string) => utf16(`\uFEFF${text}`).swap16(),
};

test.each(Object.entries(FORMS))('decodes %s', (_, encode) => {
  expect(textOf(encode(TEXT))).toBe(TEXT);
  expect(textOf(encode(''))).toBe('');
});

test('keeps a replacement character that is really in the file', () => {
  expect(textOf(Buffer.from('a\uFFFD'))).toBe('a\uFFFD');
});

test.each([
  ['Latin-1', Buffer.from('hunter2\nMüller', 'latin1'), 2],
  ['UTF-16 without a mark', utf16('hunter2'), 1],
  ['big-endian UTF-16 without a mark', utf16('hunter2').swap16(), 1],
  ['UTF-16 that is cut off', utf16('\uFEFFhunter2').subarray(0, -1), 1],
  ['UTF-32', Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), 1],
])('refuses %s with the file and the line, but not the content', (_, bytes, line) => {
  const message = expect.stringMatching(new RegExp(`^(?!.*hunter)secret\\.txt .* line ${line} `));
  expect(() => textOf(bytes, 'secret.txt')).toThrow(expect.objectContaining({ code: 'QRT-ENCODING', message }));
});

test('never returns a text that does not encode to the same bytes', () => {
  const mark = fc.constantFrom<number[]>([], [0xef, 0xbb, 0xbf], [0xff, 0xfe], [0xfe, 0xff]);
  let accepted = 0;
  fc.assert(
    fc.property(mark, fc.uint8Array({ maxLength: 6 }), (first, rest) => {
      const bytes = Buffer.from([...first, ...rest]);
      let text: string;
      try {
        text = textOf(bytes);
      } catch {
        return true;
      }
      accepted += 1;
      return Object.values(FORMS).some((encode) => encode(text).equals(bytes));
    }),
    { seed: 1, numRuns: 1_000 },
  );
  expect(accepted).toBeGreaterThan(100);
});
