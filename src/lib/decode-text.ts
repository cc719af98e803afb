/** How many bytes are looked at to recognize UTF-16 without a byte-order mark. */
const SAMPLE = 512;

/**
 * The text of a file from a user, as editors, mail programs and shells save it: UTF-8 or UTF-16, with or without a
 * byte-order mark, which is removed. Bytes that are not text become characters U+FFFD or NUL.
 */
export function textOf(bytes: Uint8Array): string {
  return new TextDecoder(encodingOf(bytes)).decode(bytes);
}

function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  // Keys, certificates, policies and JSON are mostly ASCII, and in UTF-16 every second byte of ASCII is 0.
  const sample = bytes.subarray(0, SAMPLE);
  const zeros = (offset: number) => sample.filter((byte, index) => index % 2 === offset && byte === 0).length;
  const most = sample.length * 0.4;
  if (zeros(1) >= most && zeros(0) === 0 && sample.length > 1) return 'utf-16le';
  if (zeros(0) >= most && zeros(1) === 0 && sample.length > 1) return 'utf-16be';
  return 'utf-8';
}
