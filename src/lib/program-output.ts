import { MASKED, maskShapes, reasonOf } from '../protocol/index.js';

/** How many lines of a program's output an error quotes. */
const QUOTED_LINES = 12;
const LONGEST_LINE = 300;

const NAME =
  /(?:passw(?:or)?d|pwd|(?:bind|_)pass\b|passphrase|secret|token|credentials?|\bpin|(?:api|access|private|unseal)[_-]?key)\w{0,100}(?:\\*["'])?/;
/** A space is no separator before the next field, as in `type=token path=…`. */
const SEPARATOR = /\s*(?:=>|[=:])\s*|\s+(?![a-z_-]{1,20}=[^=\s])/;
/** A backslash or quotation mark inside a string, whose own quotation marks follow the backslashes `depth`. */
const ESCAPED = String.raw`\k<depth>\\\k<depth>[\\"]`;
const VALUES = [
  // Logs quote errors that quote requests: "x", \"x\", \\\"x\\\".
  String.raw`(?<depth>\\*)"(?:${ESCAPED}|(?!${ESCAPED}).)*?\k<depth>"`,
  /"[^"]*"|\\*'(?:''|\\+'(?=\S)|[^'])*'/.source,
  // The line was cut off.
  /\\*["'].+/.source,
  // In connection strings: `Pwd={a;b}`, `;Pwd=a b;`.
  /(?<==)\{(?:\}\}|[^}\n]){0,200}\}|(?<=;\w{1,20}=)[^;"\n]{1,200}(?=;)/.source,
  /[^\s"',;]+/.source,
];
/** `password=…`, `"token": "…"`, `--pin …`. */
const NAMED = new RegExp(`(${NAME.source}(${SEPARATOR.source}))(${VALUES.join('|')})`, 'gi');
/** Outside HTTP, a password that looks like a port and a path, or has an apostrophe. Plans show such URLs. */
const URL_CREDENTIALS = /(?<=\w:\/\/)(?<!https?:\/\/)[^\s/:"]{0,200}:(?!\{\{password\}\}@)[^\s"]{1,200}(?=@)/g;
/** After a name without an equals sign, for example in "token: expired": such a word is not a secret. */
const WORD = /^[a-z]{1,12}[.,:;]?$/;

/** Masks what is known to be secret by its form or its name. */
export function maskSecrets(text: string): string {
  return maskShapes(text.replace(URL_CREDENTIALS, MASKED)).replace(
    NAMED,
    (all, name: string, between: string, value: string) =>
      !between.includes('=') && WORD.test(value) ? all : `${name}${MASKED}`,
  );
}

/** The last lines that a program printed, for an error. Secrets are masked: errors reach logs, journals and reports. */
export function endOfOutput(output: string, lines = QUOTED_LINES): string {
  const printed = maskSecrets(output)
    .split(/\r?\n/)
    .filter((line) => line.trim() !== '');
  return printed
    .slice(-lines)
    .map((line) => (line.length > LONGEST_LINE ? `${line.slice(0, LONGEST_LINE)}…` : line))
    .join('\n');
}

/** How a program ended: the fields that execa gives. */
export interface EndedProgram {
  readonly exitCode?: number | undefined;
  readonly signal?: string | undefined;
  readonly timedOut?: boolean | undefined;
  readonly code?: string | undefined;
  readonly stderr?: unknown;
}

/**
 * How a command of the user's failed, for an error. Such commands work with keys and passwords, in forms that nobody
 * knows here: of all that it printed only the last line is kept, and in it only what reads like a sentence.
 */
export function howItFailed({ exitCode, signal, timedOut, code, stderr }: EndedProgram): string {
  if (timedOut) return 'it did not finish in time';
  if (signal !== undefined) return `it was killed by ${signal}`;
  if (exitCode === undefined) return `it could not be started${code === undefined ? '' : ` (${code})`}`;
  const last = sentenceIn(endOfOutput(text(stderr), 1));
  return `it exited with ${exitCode}${last === '' ? '' : `: ${last}`}`;
}

/** Words with letters and digits that are ordinary in messages of signing programs. */
const ORDINARY = /^(?:x509|sha\d{1,3}|pkcs\d{1,2}|base64|utf8|v\d{1,3})$/i;

function sentenceIn(line: string): string {
  const words = reasonOf(line).trim().split(/\s+/);
  // A line of one word gives no reason. It may be the secret itself.
  if (words.length < 2) return '';
  return words.map((word) => (word.split(/[^\p{L}\p{N}+]+/u).every(isPlain) ? word : MASKED)).join(' ');
}

/** Whether it is a word or a short number. Passwords and tokens mix letters, digits and capitals. */
function isPlain(part: string): boolean {
  if (/^\d{0,5}$/.test(part) || ORDINARY.test(part)) return true;
  return /^\p{L}{1,20}$/u.test(part) && (part.match(/\p{Ll}\p{Lu}/gu) ?? []).length < 3;
}

function text(output: unknown): string {
  if (typeof output === 'string') return output;
  return output instanceof Uint8Array ? Buffer.from(output).toString('utf8') : '';
}
