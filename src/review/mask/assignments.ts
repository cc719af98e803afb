import { hexSha256 } from '../../lib/index.js';
import { MASKED } from '../../schema/index.js';
import { isReference, namesReference, namesSecret } from './sensitive-attributes.js';

/** Public keys for SSH, which say who may log in: `AAAA`, then the length and name of the kind of key. */
const PUBLIC_KEY = /^AAAA(?:B3NzaC1|C3NzaC1|E2VjZHNh|GnNrLXNz|InNrLWVj)/;

/** Words with capitals at their beginnings, then digits: `current`, `KeyRings`, `v2`. Base64 has no such long ones. */
const WORDS = /^[a-z]*(?:[A-Z][a-z]+)*[A-Z]{0,4}\d{0,4}$/;

const DIGEST = /\bsha(?:256|384|512)[-:]$/;

/** Words in names that sound secret. */
const SECRET =
  /passw(?:or)?d|passphrase|passwd|secret|token|api[_-]?key|access[_-]?key|private[_-]?key|credential|auth[_-]?key|encryption[_-]?key|signing[_-]?key|connection[_-]?string|unseal[_-]?key|recovery[_-]?key/gi;

/** The last character of a name, and the rest of one. */
const IN_NAME = /[A-Za-z0-9_.-]/;
const REST_OF_NAME = /[A-Za-z0-9_.-]*/y;

/** A quotation mark, escaped if the text itself is quoted: `curl -d "{\"password\":\"…\"}"`. */
const QUOTE = `(?:\\\\*["'])?`;

/** The assigned value: quoted, or up to the next blank. */
const VALUE = `(\\\\+"[^"\\n]*"?|"(?:[^"\\\\\\n]|\\\\.)*"?|'[^'\\n]*'?|[^\\s"',;}]+)`;

/** What follows a name in `NAME=value`, `name: value`, `"name": "value"`. */
const ASSIGNED = new RegExp(`(${QUOTE}(?:\\s*=>?\\s*|\\s*:\\s+|\\s*:(?=\\\\*["'])))${VALUE}`, 'y');

/** What follows the name of an option: `--password value`. */
const OPTION = new RegExp(`(\\s+)${VALUE}`, 'y');

/** What stands around a name in lists of variables of YAML, JSON and XML: `name: DB_PASSWORD`, then `value: …`. */
const LISTED = new RegExp(`(?<=\\b(?:name|key|variable)${QUOTE}\\s*[:=]\\s*${QUOTE})`, 'iy');
const PAIR = new RegExp(`(${QUOTE}[\\s,;]*${QUOTE}value${QUOTE}\\s*[:=]\\s*)${VALUE}`, 'iy');

const HINT = /passw|passphrase|secret|token|key|credential|connection/i;

/** A value that a text assigns to a name that sounds secret. */
interface Assignment {
  readonly name: string;
  /** What stands between name and value. */
  readonly between: string;
  /** The value, with its quotation marks. */
  readonly value: string;
  /** Where the value begins. */
  readonly at: number;
  readonly kind: 'assigned' | 'option' | 'pair';
}

/** Finds what is assigned to the name between these positions. */
type Find = (text: string, start: number, end: number) => Assignment | undefined;

/**
 * The assignments of a text, in order. Each name is looked at once, from its first secret word: one regular expression for
 * names and values would try every beginning of a long name with every end.
 */
function* assignmentsIn(text: string, find: Find): Generator<Assignment> {
  const secret = new RegExp(SECRET);
  let done = 0;
  for (let found = secret.exec(text); found !== null; found = secret.exec(text)) {
    let start = found.index;
    while (start > done && IN_NAME.test(text.charAt(start - 1))) start -= 1;
    const end = secret.lastIndex + (matchAt(REST_OF_NAME, text, secret.lastIndex)?.[0].length ?? 0);
    const assignment = find(text, start, end);
    if (assignment !== undefined) yield assignment;
    done = assignment === undefined ? end : assignment.at + assignment.value.length;
    secret.lastIndex = done;
  }
}

function pairAt(text: string, start: number, end: number): Assignment | undefined {
  if (matchAt(LISTED, text, start) === null) return undefined;
  return made('pair', text.slice(start, end), end, matchAt(PAIR, text, end));
}

function assignmentAt(text: string, start: number, end: number): Assignment | undefined {
  const name = text.slice(start, end);
  const assigned = made('assigned', name, end, matchAt(ASSIGNED, text, end));
  if (assigned !== undefined || !/^--./.test(name) || !/\s/.test(text.charAt(start - 1))) return assigned;
  return made('option', name, end, matchAt(OPTION, text, end));
}

function made(
  kind: Assignment['kind'],
  name: string,
  end: number,
  match: RegExpExecArray | null,
): Assignment | undefined {
  const [, between = '', value = ''] = match ?? [];
  // The first name of a block is no value: `secretStoreRef:`, then `kind: …` below it.
  const isNextName = value.endsWith(':') && between.trimEnd().endsWith(':') && between.includes('\n');
  return value === '' || isNextName ? undefined : { name, between, value, at: end + between.length, kind };
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

/** `curl -u user:password`, `mysql -pPASSWORD`. */
const FLAGS = /(\s-u\s+["']?[^\s:"']{1,100}:)([^\s"']+)|(\bmysql\w*\s[^\n]{0,200}?-p)([^\s"']+)/g;

/** Base64 that is long enough to hide something, unless it is a plain hexadecimal digest. */
const ENCODED = /(?<![A-Za-z0-9+/=])(?![0-9a-f]{40,128}(?![A-Za-z0-9+/=]))[A-Za-z0-9+/]{40,}={0,2}/g;

/**
 * Masks secrets in documents (user data, scripts, cloud-init), where Terraform cannot mark single parts as sensitive:
 * values assigned to names that sound secret, credentials on command lines, and base64, which no reader could judge.
 *
 * @param encoded - whether base64 is masked as well
 */
export function maskAssignments(text: string, { encoded = true } = {}): string {
  let masked = HINT.test(text) ? withoutAssigned(withoutAssigned(text, pairAt), assignmentAt) : text;
  if (text.includes('-u') || text.includes('mysql')) {
    masked = masked.replace(
      FLAGS,
      (_all, user?: string, _a?: string, mysql?: string) => `${user ?? mysql ?? ''}${MASKED}`,
    );
  }
  if (!encoded) return masked;
  return masked.replace(ENCODED, (found, at: number, whole: string) =>
    isReadable(found, at, whole) ? found : `(encoded, ${found.length} characters)`,
  );
}

const PUBLIC_PEM =
  /(-----BEGIN (?:(?:RSA |EC )?PUBLIC KEY|CERTIFICATE)-----\r?\n)([A-Za-z0-9+/=\r\n]{56,})(?=-----END )/g;

/** Shows a public key or a certificate by the beginning of its SHA-256 fingerprint. Masked as base64, all would look alike. */
export function withKeyDigests(text: string): string {
  return text.replace(
    PUBLIC_PEM,
    (_, opening: string, body: string) =>
      `${opening}(SHA-256 ${hexSha256(Buffer.from(body, 'base64')).slice(0, 32)}…)\n`,
  );
}

/** `allow-credentials="true"` is a setting that a reviewer has to see. */
function isSwitch(name: string, value: string): boolean {
  return (
    /(?:^|[_.-])(?:allow|enable|disable|require|automount)/i.test(name) && /^["']?(?:true|false)["']?$/i.test(value)
  );
}

function withoutAssigned(text: string, find: Find): string {
  let masked = '';
  let done = 0;
  for (const { name, value, at, kind } of assignmentsIn(text, find)) {
    if (namesReference(kind === 'pair' ? '' : name, value) || isSwitch(name, value)) continue;
    masked += text.slice(done, at) + quoteLike(value);
    done = at + value.length;
  }
  return masked + text.slice(done);
}

/**
 * The secrets that a text assigns to names. A reference to a stored secret does not count.
 *
 * A text of one line can be an ordinary sentence, such as "token: short". There, only `NAME=value` and `--name value`
 * count.
 */
export function assignedSecrets(text: string): string[] {
  if (!HINT.test(text)) return [];
  const isDocument = text.includes('\n');
  const found: string[] = [];
  const pairs = isDocument ? [...assignmentsIn(text, pairAt)] : [];
  for (const { name, between, value, kind } of [...pairs, ...assignmentsIn(text, assignmentAt)]) {
    if (!isDocument && kind !== 'option' && !/=\s*$/.test(between)) continue;
    const plain = value.replace(/^\\*["']|\\*["']$/g, '');
    if (namesReference(kind === 'pair' ? '' : name, plain)) continue;
    if (kind === 'pair' || namesSecret(name.replace(/^-+/, ''))) found.push(plain);
  }
  return found.filter((value) => value !== '' && !isReference(value));
}

function quoteLike(value: string): string {
  const quote = /^\\*["']/.exec(value)?.[0] ?? '';
  return `${quote}${MASKED}${quote}`;
}

/**
 * True for a text of the letters of base64 that hides nothing: a path of words, a public key, the digest of a download.
 *
 * @param at - where it stands in `whole`
 */
export function isReadable(text: string, at: number, whole: string): boolean {
  if (PUBLIC_KEY.test(text) || DIGEST.test(whole.slice(Math.max(0, at - 8), at))) return true;
  return text.includes('/') && text.split('/').every((part) => WORDS.test(part));
}
