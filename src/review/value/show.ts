import { hexSha256 } from '../../lib/index.js';
import { MASKED } from '../../schema/index.js';
import type { Masker } from '../mask/masker.js';
import { type SafeText, SENSITIVE } from '../mask/safe-text.js';
import { holdsSecret, isSecretOption, secretNameBeside } from '../mask/sensitive-attributes.js';
import { decoded, isDocument, isPlain, parseEmbedded } from './embedded.js';
import { ExactNumber } from './exact.js';
import { isRecord, isUnset, type JsonRecord } from './json.js';
import { anyMarked, type Mark, markOf } from './marks.js';

/** Longest text that is shown for one value. Longer texts are cut, with their length and a digest of the whole. */
export const LONGEST_VALUE = 600;

/** Shown for values that are known only after the apply. */
export const UNKNOWN = '(known after apply)';

/** Marks for the parts of a value that are sensitive or not known yet. */
export interface Marks {
  readonly sensitive: Mark;
  readonly unknown?: Mark;
}

/** A value on one line, masked: `"text"`, `3`, `{"a":1}`. */
export function show(value: unknown, marks: Marks, masker: Masker): SafeText {
  return cut(write(value, marks, masker)) as SafeText;
}

/** Cuts a long text without splitting a character, and says how long it was. */
export function cut(text: string, limit = LONGEST_VALUE): string {
  if (text.length <= limit) return text;
  return `${text.slice(0, wholeUntil(text, limit))}… (${text.length} characters in all, ${digestOf(text)})`;
}

/** The beginning of a text, without a digest of the rest: for values that nobody compares. */
export function shorten(text: SafeText, limit: number): SafeText {
  return (text.length <= limit ? text : `${text.slice(0, wholeUntil(text, limit))}…`) as SafeText;
}

/** The last position up to a limit that does not split a character. */
function wholeUntil(text: string, limit: number): number {
  return /[\ud800-\udbff]$/.test(text.slice(0, limit)) ? limit - 1 : limit;
}

/** A digest that tells long texts apart without showing them. Pass only text that is already masked. */
function digestOf(text: string): string {
  const digest = hexSha256(text).slice(0, 12);
  return `${hides(text) ? PARTLY_MASKED : ''}masked text ${digest}`;
}

const PARTLY_MASKED = 'parts are masked, ';

/** True for a shown text with masked parts: two values that differ only there look alike. */
export function hides(shown: string): boolean {
  // Each sign follows a bracket, which few texts have.
  return shown.includes('(') && [MASKED, SENSITIVE, '(encoded, ', PARTLY_MASKED].some((sign) => shown.includes(sign));
}

function write(value: unknown, marks: Marks, masker: Masker): string {
  if (marks.unknown === true) return UNKNOWN;
  if (marks.sensitive === true) return SENSITIVE;
  if (Array.isArray(value)) return `[${writeList(value, marks, masker).join(',')}]`;
  if (isRecord(value)) return `{${writeRecord(value, marks, masker).join(',')}}`;
  if (typeof value === 'string') return writeText(value, masker);
  if (typeof value === 'number' || value instanceof ExactNumber) return masker.value(String(value));
  return String(value ?? null);
}

/** Texts up to this length recur in thousands of objects: types, sizes, regions, names of teams. */
const SHORT = 16;
const MOST_KEPT = 10_000;

function writeText(text: string, masker: Masker): string {
  if (text.length > SHORT) return readableText(text, masker);
  const known = masker.shown.get(text);
  if (known !== undefined) return known;
  const written = readableText(text, masker);
  if (masker.shown.size < MOST_KEPT) masker.shown.set(text, written);
  return written;
}

/** Text in its most readable form: JSON as JSON, documents by their size (their differences are shown elsewhere). */
function readableText(text: string, masker: Masker): string {
  if (isPlain(text)) return quoted(masker.value(text));
  const encoded = decoded(text);
  const document = encoded ?? text;
  if (masker.reveals(text)) {
    if (encoded === undefined) return quoted(masker.value(text));
    // What is left around a masked part of encoded text would not decode to anything readable.
    return isDocument(encoded) ? sizeOf(encoded, masker) : MASKED;
  }
  const embedded = parseEmbedded(text);
  if (embedded !== undefined) return write(embedded, { sensitive: false }, masker);
  return encoded === undefined && !isDocument(text) ? quoted(masker.value(text)) : sizeOf(document, masker);
}

function sizeOf(document: string, masker: Masker): string {
  const masked = masker.document(document);
  const [, kind, fingerprint] =
    /^-----BEGIN ([A-Z ]+)-----\s+\((SHA-256 \S+)\)\s+-----END \1-----\s*$/.exec(masked) ?? [];
  if (kind !== undefined) return `(${kind.toLowerCase()}, ${fingerprint})`;
  return `(document, ${document.split('\n').length} lines, ${digestOf(masked)})`;
}

function writeList(value: readonly unknown[], marks: Marks, masker: Masker): string[] {
  return value.map((item, index) => {
    const option = typeof item === 'string' && isSecretOption(value[index - 1]);
    return option ? SENSITIVE : write(item, childMarks(marks, index), masker);
  });
}

function writeRecord(value: JsonRecord, marks: Marks, masker: Masker): string[] {
  return entriesOf(value, marks).map(({ key, child, marks: inner }) => {
    return `${quoted(masker.text(key))}:${write(child, inner, masker)}`;
  });
}

/** One entry of an object, with its marks. */
interface Entry {
  readonly key: string;
  readonly child: unknown;
  readonly marks: Marks;
}

function entriesOf(value: JsonRecord, marks: Marks): Entry[] {
  const entries = Object.keys(value).map((key): Entry => {
    const child = value[key];
    const secret =
      secretNameBeside(value, key) !== undefined || (typeof child === 'string' && holdsSecret(key, child, ''));
    return { key, child, marks: secret && !isUnset(child) ? { sensitive: true } : childMarks(marks, key) };
  });
  // Parts that are not known yet are missing from the value. Only the marks contain them.
  if (!isRecord(marks.unknown)) return entries;
  const missing = Object.entries(marks.unknown).filter(([key, mark]) => mark === true && !Object.hasOwn(value, key));
  return [
    ...entries,
    ...missing.map(([key]) => ({ key, child: undefined, marks: { sensitive: false, unknown: true } })),
  ];
}

/** Most lines of one value; of longer ones it is said how many there are. */
const MOST_LINES = 60;

/**
 * A value with an inner structure as lines, masked: `name: "web"`, with what belongs to a block indented below it. Parts
 * that are not set are left out. Undefined for other values, and if no part is set.
 */
export function showLines(value: unknown, marks: Marks, masker: Masker): SafeText[] | undefined {
  if (marks.sensitive === true || marks.unknown === true || !isStructured(value)) return undefined;
  const lines = linesOf(value, marks, masker);
  if (lines.length === 0) return undefined;
  const more = lines.length - MOST_LINES;
  return (more <= 0 ? lines : [...lines.slice(0, MOST_LINES), `… ${more} more lines`]) as SafeText[];
}

/** True for objects, and for lists that hold one. */
function isStructured(value: unknown): value is JsonRecord | readonly unknown[] {
  return isRecord(value) || (Array.isArray(value) && value.some(isRecord));
}

function linesOf(value: JsonRecord | readonly unknown[], marks: Marks, masker: Masker): string[] {
  if (Array.isArray(value)) {
    return value.flatMap((item, index) => {
      const inner = childMarks(marks, index);
      const lines = isStructured(item) ? linesOf(item, inner, masker) : [write(item, inner, masker)];
      return lines.map((line, nth) => `${nth === 0 ? '- ' : '  '}${line}`);
    });
  }
  return entriesOf(value as JsonRecord, marks).flatMap(({ key, child, marks: inner }) => {
    const isOpen = inner.sensitive !== true && inner.unknown !== true;
    if (isOpen && isUnset(child) && !anyMarked(inner.unknown)) return [];
    const name = masker.text(key);
    if (!isOpen || !isStructured(child)) return [`${name}: ${cut(write(child, inner, masker))}`];
    return [`${name}:`, ...linesOf(child, inner, masker).map((line) => `  ${line}`)];
  });
}

function childMarks(marks: Marks, key: string | number): Marks {
  return { sensitive: markOf(marks.sensitive, key), unknown: markOf(marks.unknown, key) };
}

function quoted(text: string): string {
  return /["\n]/.test(text) ? `"${text.replaceAll('"', '\\"').replaceAll('\n', '\\n')}"` : `"${text}"`;
}
