import { randomInt } from 'node:crypto';
import { MASKED, maskShapes, visible } from '../../schema/index.js';
import { maskAssignments, withKeyDigests } from './assignments.js';
import { listed, type SafeText } from './safe-text.js';

const PLAN_TIME = '(time of the plan)';
const CACHED_LENGTH = 80;
const CACHED_ENTRIES = 50_000;

/**
 * The only way to turn foreign text into {@link SafeText}.
 *
 * Masks every known secret in each form that it can take, and everything that looks like a secret.
 */
export class Masker {
  readonly #whole: ReadonlySet<string>;
  readonly #index: SecretIndex;
  readonly #words: SecretIndex;
  /** Short values as reports show them, already masked. */
  readonly shown = new Map<string, string>();
  readonly #timestamp: string | null;
  readonly #cache = new Map<string, SafeText>();
  /** The last value and its masked form, because several questions are asked about each value in turn. */
  #last = { text: '', masked: '' as SafeText };

  /**
   * @param secrets - values that must not be shown; those of six characters and more are found inside other texts, too
   * @param whole - short values and ordinary words that must not be shown: masked where a whole value equals one, and
   * in documents from six characters on
   * @param timestamp - time of the plan; masked, because `plantimestamp()` would make every plan differ from the last
   */
  constructor(secrets: Iterable<string>, whole: Iterable<string> = [], timestamp: string | null = null) {
    this.#timestamp = timestamp === '' ? null : timestamp;
    this.#index = new SecretIndex(secrets, formsOf);
    this.#whole = new Set(whole);
    this.#words = new SecretIndex(this.#whole);
  }

  /** Masks any text: names, addresses, messages, parts of values. */
  text(text: string): SafeText {
    if (text.length > CACHED_LENGTH) return this.#mask(text);
    const known = this.#cache.get(text);
    if (known !== undefined) return known;
    const masked = this.#mask(text);
    if (this.#cache.size < CACHED_ENTRIES) this.#cache.set(text, masked);
    return masked;
  }

  /** The same for a text that may be missing. */
  optional(text: string | null | undefined): SafeText | null {
    return text === null || text === undefined ? null : this.text(text);
  }

  /** Masks texts, and lists the first few. */
  list(texts: Iterable<string>, limit?: number): SafeText {
    const masked = [...texts].map((text) => this.text(text));
    return listed(masked, limit);
  }

  /** Masks a whole value that is text or a number. */
  value(value: string | number): SafeText {
    const text = String(value);
    if (this.#whole.has(text)) return MASKED as SafeText;
    return maskAssignments(this.#once(text), { encoded: false }) as SafeText;
  }

  /** Masks what a program says: also short words, which must not be found in names, but nothing that only looks encoded. */
  message(text: string): SafeText {
    return this.text(this.#words.mask(text));
  }

  /** Masks a document. Terraform cannot mark its parts, so values assigned to secret-sounding names are masked, too. */
  document(text: string): SafeText {
    return visible(maskAssignments(withKeyDigests(maskShapes(this.#words.mask(this.#index.mask(text)))))) as SafeText;
  }

  /** True when the text contains a known secret or something that looks like one. */
  reveals(text: string): boolean {
    if (this.#once(text) === text) return this.#whole.has(text);
    return this.#whole.has(text) || maskShapes(this.#index.mask(text)) !== text;
  }

  /** For values, which rarely recur: a table of them would cost more than to mask one again. */
  #once(text: string): SafeText {
    if (this.#last.text !== text) this.#last = { text, masked: this.#mask(text) };
    return this.#last.masked;
  }

  #mask(text: string): SafeText {
    const masked = visible(maskShapes(this.#index.mask(text)));
    return (this.#timestamp === null ? masked : masked.replaceAll(this.#timestamp, PLAN_TIME)) as SafeText;
  }
}

/** Shorter secrets are only recognised as whole values: inside other texts they would match by accident. */
const SHORTEST_PART = 6;

/** Buckets of the filter for each beginning of a secret. With fewer, most places of a text would have to be looked up. */
const BUCKETS_EACH = 16;

/** Writes the forms in which a secret is searched for. */
type Forms = (secret: string) => Iterable<string>;

/**
 * Finds any of many secrets inside a text in one pass (Rabin–Karp over the first six characters).
 *
 * A plan can hold thousands of secrets and megabytes of text. A regular expression of all secrets would try each of
 * them at every position. To write all forms of all secrets would take longer than the search: the forms of a secret
 * are written when a text has the beginning of one.
 */
export class SecretIndex {
  readonly #formsOf: Forms;
  /** Secrets by the hashes of the beginnings of their forms; none where the forms of all of them have been written. */
  readonly #waiting = new Map<number, string[]>();
  readonly #written = new Set<string>();
  /** Marks these hashes; its size is a power of two. */
  readonly #filter: Uint8Array;
  readonly #forms = new Set<string>();
  /** Lengths of the written forms by their beginnings, with the characters that forms of this length end with. */
  readonly #lengths = new Map<string, { readonly length: number; last: string }[]>();

  /** @param forms - the forms in which each secret is searched for; by default, as it is */
  constructor(secrets: Iterable<string>, forms: Forms = (secret) => [secret]) {
    this.#formsOf = forms;
    for (const secret of secrets) {
      for (const form of forms(headOf(secret))) if (form.length >= SHORTEST_PART) this.#expect(form, secret);
    }
    this.#filter = new Uint8Array(2 ** Math.ceil(Math.log2(this.#waiting.size * BUCKETS_EACH + 1)));
    for (const hash of this.#waiting.keys()) this.#filter[this.#bucketOf(hash)] = 1;
  }

  /** The text with every secret replaced; overlapping secrets are covered as one. */
  mask(text: string): string {
    if (this.#waiting.size === 0 || text.length < SHORTEST_PART) return text;
    let result = '';
    let end = 0;
    let hash = hashOf(text, 0);
    for (let at = 0; at + SHORTEST_PART <= text.length; at += 1) {
      if (at > 0) hash = movedOn(hash, text, at);
      if (this.#filter[this.#bucketOf(hash)] === 0) continue;
      const length = this.#lengthAt(text, at, hash);
      if (length === 0) continue;
      if (at >= end) result += text.slice(end, at) + MASKED;
      end = Math.max(end, at + length);
    }
    return end === 0 ? text : result + text.slice(end);
  }

  #expect(form: string, secret: string): void {
    const hash = hashOf(form, 0);
    const others = this.#waiting.get(hash);
    if (others === undefined) this.#waiting.set(hash, [secret]);
    else if (others.at(-1) !== secret) others.push(secret);
  }

  #bucketOf(hash: number): number {
    return hash & (this.#filter.length - 1);
  }

  #lengthAt(text: string, at: number, hash: number): number {
    const waiting = this.#waiting.get(hash);
    if (waiting === undefined) return 0;
    for (const secret of waiting.splice(0)) this.#write(secret);
    for (const { length, last } of this.#lengths.get(text.slice(at, at + SHORTEST_PART)) ?? []) {
      // Thousands of scripts can begin alike: most are told apart by one character, and not by their whole text.
      const end = at + length;
      if (end <= text.length && last.includes(text.charAt(end - 1)) && this.#forms.has(text.slice(at, end)))
        return length;
    }
    return 0;
  }

  /** Writes all forms of a secret, once: each line of a long one is a form, and can be met in a text. */
  #write(secret: string): void {
    if (this.#written.has(secret)) return;
    this.#written.add(secret);
    for (const form of this.#formsOf(secret)) {
      if (form.length < SHORTEST_PART) continue;
      this.#forms.add(form);
      const beginning = form.slice(0, SHORTEST_PART);
      const lengths = this.#lengths.get(beginning) ?? [];
      const known = lengths.find(({ length }) => length === form.length);
      const last = form.slice(-1);
      if (known === undefined) {
        // Longest first: if two secrets begin alike, the longer must win, or the rest of it would stay readable.
        const longer = lengths.filter(({ length }) => length > form.length).length;
        lengths.splice(longer, 0, { length: form.length, last });
        this.#lengths.set(beginning, lengths);
      } else if (!known.last.includes(last)) known.last += last;
    }
  }
}

/** Characters of a secret that decide how each of its forms begins. */
const HEAD = 9;

/** The part of a secret whose forms begin like those of the whole secret. Of several lines, each has its own beginning. */
function headOf(secret: string): string {
  return /^\s|\n/.test(secret) ? secret : secret.slice(0, HEAD);
}

/** Another one in each process, so that no plan can be made to give all of its texts one hash. */
const BASE = randomInt(2 ** 30) * 2 + 1;
/** Weight of the first character of a part in its hash. */
const FIRST = Array<number>(SHORTEST_PART - 1)
  .fill(BASE)
  .reduce((weight, base) => Math.imul(weight, base));

function hashOf(text: string, at: number): number {
  let hash = 0;
  for (let index = at; index < at + SHORTEST_PART; index += 1) hash = Math.imul(hash, BASE) + text.charCodeAt(index);
  return hash | 0;
}

/** The hash at a position, computed from the hash at the position before. */
function movedOn(hash: number, text: string, at: number): number {
  const rest = hash - Math.imul(text.charCodeAt(at - 1), FIRST);
  return (Math.imul(rest, BASE) + text.charCodeAt(at + SHORTEST_PART - 1)) | 0;
}

/** Shortest line of a longer secret that is also searched for on its own, because indentation breaks up the whole. */
const SHORTEST_LINE = 16;

/**
 * The forms in which a secret can appear elsewhere in a plan: as it is, in JSON, in JSON inside JSON (Terraform's
 * `jsonencode` also escapes `<`, `>` and `&`), in a URL, in hexadecimal, in base64 at any of the three alignments, and
 * line by line.
 */
export function formsOf(secret: string): string[] {
  const forms = PLAIN.test(secret)
    ? [secret, encodeURIComponent(secret)]
    : writtenForms(secret).filter((form) => form.length >= SHORTEST_PART && !form.startsWith('-----BEGIN'));
  if (secret.length >= 8) addBinaryForms(secret, forms);
  return forms;
}

/** JSON does not escape any of these characters. */
const PLAIN = /^[!#-%'-;=?-[\]-~]+$/;

function writtenForms(secret: string): string[] {
  // Encoders write lone surrogates as the replacement character.
  const whole = Buffer.from(secret, 'utf8').toString('utf8');
  const forms = [...textForms(secret), encodeURIComponent(whole)];
  return whole === secret ? forms : [...forms, ...textForms(whole)];
}

function* textForms(secret: string): Generator<string> {
  yield secret;
  yield secret.trim();
  for (const escaped of [inJson(secret), inJson(inJson(secret))]) {
    yield escaped;
    yield escaped.replace(/[<>&]/g, (found) => `\\u00${found.charCodeAt(0).toString(16)}`);
  }
  const lines = secret.split('\n');
  if (lines.length === 1) return;
  for (const line of lines.map((text) => text.trim())) if (line.length >= SHORTEST_LINE) yield line;
}

function inJson(text: string): string {
  return JSON.stringify(text).slice(1, -1);
}

function addBinaryForms(secret: string, into: string[]): void {
  // Up to two bytes before the secret shift its alignment.
  const bytes = Buffer.from(`\0\0${secret}`, 'utf8');
  const hex = bytes.toString('hex', 2);
  into.push(hex, hex.toUpperCase());
  for (const shift of [0, 1, 2]) {
    const encoded = bytes.toString('base64', 2 - shift);
    // The first and last characters depend on the text around the secret, so they are left out of the search.
    const start = shift === 0 ? 0 : shift + 1;
    const end = Math.floor(((shift + bytes.length - 2) * 8) / 6);
    const core = encoded.slice(start, end);
    if (core.length < 8) continue;
    into.push(core);
    if (/[+/]/.test(core)) into.push(core.replaceAll('+', '-').replaceAll('/', '_'));
  }
}
