/**
 * Invisible characters that change what a reader sees: control characters, marks of writing direction, zero-width
 * characters, tags, and lone surrogates (which no encoder writes faithfully).
 */
const INVISIBLE =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: finding control characters is the purpose
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb\u{e0000}-\u{e007f}]|[\ud800-\udbff](?![\udc00-\udfff])|(?<![\ud800-\udbff])[\udc00-\udfff]/gu;

/** Writes characters that would hide or reorder text as escapes; line breaks and tabs stay. */
export function visible(text: string): string {
  if (/^[ -~]*$/.test(text)) return text;
  return text.replace(INVISIBLE, (found) => `\\u{${(found.codePointAt(0) ?? 0).toString(16)}}`);
}

/** The same with the escapes of JSON, so that a JSON text keeps its meaning. */
export function visibleAsJson(text: string): string {
  return text.replace(INVISIBLE, (found) =>
    Array.from({ length: found.length }, (_, at) => `\\u${found.charCodeAt(at).toString(16).padStart(4, '0')}`).join(
      '',
    ),
  );
}

/** The text with the line ends of Unix: a checkout on Windows may have others, which mean the same. */
export function unixLineEnds(text: string): string {
  return text.replaceAll('\r\n', '\n');
}

/** The value with the line ends of Unix in every text of it. */
export function withUnixLineEnds<T>(value: T): T {
  if (typeof value === 'string') return unixLineEnds(value) as T;
  if (Array.isArray(value)) return value.map(withUnixLineEnds) as T;
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, withUnixLineEnds(inner)])) as T;
}
