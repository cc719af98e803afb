import { expect, test } from 'vitest';
import { textOf } from '../../../src/lib/index.js';

const TEXT = '-----BEGIN X-----\r\nAlice Müller\r\n';
const swapped = (bytes: Buffer) => Buffer.from(bytes).swap16();

test.each([
  ['UTF-8', Buffer.from(TEXT)],
  ['UTF-8 with a mark', Buffer.from(`\uFEFF${TEXT}`)],
  ['UTF-16', Buffer.from(`\uFEFF${TEXT}`, 'utf16le')],
  ['UTF-16 of the other order', swapped(Buffer.from(`\uFEFF${TEXT}`, 'utf16le'))],
  ['UTF-16 without a mark', Buffer.from(TEXT, 'utf16le')],
  ['UTF-16 of the other order without a mark', swapped(Buffer.from(TEXT, 'utf16le'))],
])('decodes the same text from %s', (_, bytes) => {
  expect(textOf(bytes)).toBe(TEXT);
});

test('returns nothing for an empty file, and marks bytes that are no text', () => {
  expect(textOf(new Uint8Array())).toBe('');
  expect(textOf(Uint8Array.from([0x99, 0x01, 0x0d]))).toContain('\uFFFD');
});
