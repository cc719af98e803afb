import { Readable } from 'node:stream';
import { decodeText, readHidden } from '../../lib/index.js';
import { hasCode, QuorateError } from '../../schema/index.js';

/** A share of a 256-bit key is 33 bytes: 66 characters. A whole file is not one. */
const LONGEST_SHARE = 512;
/** Characters; more than the 255 shares that a key can have at most, of two keys. */
const LONGEST_INPUT = 64 * 1024;
/** How long a pipe that stays open may be silent after a share: gpg may be asking for the next passphrase. */
const NEXT_SHARE_MS = 60_000;
const LEAST_BYTES = 16;
const SHARE_BYTES = 33;
/** If there is only one share, it is the key itself. */
const KEY_BYTES = 32;

/** Where a share comes from. */
export interface ShareInput {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  /** Writes the question, without a line end. */
  readonly ask: (question: string) => void;
}

/** Standard input of this process, with questions on standard error. */
export const ownInput: ShareInput = { stdin: process.stdin, ask: (question) => void process.stderr.write(question) };

/**
 * Reads one share from standard input: piped, typed or pasted. A terminal does not show it. Mails and documents break a
 * share into lines and groups, which are joined again. Input after a complete share is ignored.
 *
 * @throws QuorateError `QRT-WRONG-SHARE` when the input cannot be a share. The message never contains the input.
 */
export async function readShare(input: ShareInput): Promise<string> {
  const question = 'Share (not shown): ';
  const given =
    input.stdin.isTTY === true ? await typed(input, question, isWhole) : await piped(input.stdin, withFirst(isWhole));
  return firstShare(given);
}

/**
 * Yields the share that {@link readShare} reads. From a pipe it then yields each further line that is a share, as soon as
 * that line has arrived.
 *
 * @throws QuorateError `QRT-WRONG-SHARE` when the input does not begin with a share
 */
export async function* eachShare(input: ShareInput, nextShareMs = NEXT_SHARE_MS): AsyncGenerator<string> {
  const { stdin } = input;
  if (stdin.isTTY === true) return yield await readShare(input);
  const chunks: Buffer[] = [];
  let text = '';
  let yielded = 0;
  let silence: NodeJS.Timeout | undefined;
  try {
    for await (const chunk of stdin) {
      clearTimeout(silence);
      chunks.push(Buffer.from(chunk));
      text = decodeText(Buffer.concat(chunks));
      const hasFirst = withFirst(isWhole)(text.trimStart());
      if (text.length > (hasFirst ? LONGEST_INPUT : LONGEST_SHARE)) break;
      if (!hasFirst) continue;
      const shares = allShares(text.slice(0, text.lastIndexOf('\n')));
      yield* shares.slice(yielded);
      yielded = shares.length;
      silence = setTimeout(() => stdin.destroy(), nextShareMs);
    }
  } catch (error) {
    if (!hasCode(error, 'ERR_STREAM_PREMATURE_CLOSE')) throw error;
  } finally {
    clearTimeout(silence);
  }
  yield* allShares(text).slice(yielded);
}

function allShares(text: string): readonly string[] {
  const [, ...later] = text.trimStart().split('\n');
  return [firstShare(text), ...later.filter(isWhole).map(joined)];
}

function firstShare(given: string): string {
  const [first = ''] = given.trimStart().split('\n', 1);
  const share =
    [given, first].map(joined).find((text) => sizeOf(text) === SHARE_BYTES || sizeOf(text) === KEY_BYTES) ??
    first.trim();
  if (isShare(share)) return share;
  throw new QuorateError(
    'QRT-WRONG-SHARE',
    share === ''
      ? 'no share was given on standard input'
      : `a share is hexadecimal or base64, in UTF-8 or in UTF-16 with a byte-order mark, but the input is ${share.length} characters of something else`,
    'Enter one share: type it when asked, or pipe it, as in `gpg --decrypt share.asc | quorate unseal ENVIRONMENT`. With no input, Quorate uses the private keys on this workstation; --key FILE names another.',
  );
}

/**
 * Reads this number of shares: asks for each on a terminal, or reads one per line from a pipe, which may stay open.
 *
 * @throws QuorateError `QRT-WRONG-SHARE` when there are fewer, or when a line cannot be a share
 */
export async function readShares(input: ShareInput, count: number): Promise<readonly string[]> {
  const shares: string[] = [];
  const lines = input.stdin.isTTY === true ? null : await pipedLines(input.stdin, count);
  if (lines !== null && lines.length < count) throw tooFew(lines.length, count);
  for (let number = 1; number <= count; number += 1) {
    if (lines === null) input.ask(`${number} of ${count}. `);
    const stdin = lines === null ? input.stdin : Readable.from([lines[number - 1] ?? '']);
    shares.push(await readShare({ ...input, stdin }));
  }
  return shares;
}

/** The different shares in a pipe, in hexadecimal. Reads to its end, or until it is too long for shares. */
export async function pipedShares({ stdin }: ShareInput): Promise<readonly string[]> {
  return sharesIn(await piped(stdin, () => false, LONGEST_INPUT));
}

/**
 * The different shares in a text, in hexadecimal: one per line, or among other words, as in what `operator init` prints
 * as text or JSON.
 */
export function sharesIn(text: string): string[] {
  const words = text.split(/[^A-Za-z0-9+/=]+/).filter((word) => [SHARE_BYTES, KEY_BYTES].includes(sizeOf(word)));
  return [...new Set(words.map((word) => Buffer.from(word, word.length > 44 ? 'hex' : 'base64').toString('hex')))];
}

/** Reads the first line of a pipe, or a line that is typed at a terminal without being shown. */
export async function secretLine(input: ShareInput, question: string): Promise<string> {
  const text = input.stdin.isTTY === true ? await typed(input, question) : await piped(input.stdin, withFirst());
  return text.split('\n', 1)[0] ?? '';
}

/** Engines print shares as hexadecimal or base64; decrypted from PGP they are hexadecimal. */
function isShare(text: string): boolean {
  return text.length <= LONGEST_SHARE && sizeOf(text) >= LEAST_BYTES;
}

/** Bytes that the text stands for; 0 when it is neither hexadecimal nor base64. */
function sizeOf(text: string): number {
  if (/^([0-9a-f]{2})+$/i.test(text)) return text.length / 2;
  return /^[A-Za-z0-9+/]+={0,2}$/.test(text) ? Buffer.from(text, 'base64').byteLength : 0;
}

function joined(text: string): string {
  return text.replaceAll(/\s/g, '');
}

/** Whether the share is complete, so that there is no need to wait for more input. */
function isWhole(text: string): boolean {
  return sizeOf(joined(text)) === SHARE_BYTES;
}

function tooFew(given: number, needed: number): QuorateError {
  return new QuorateError(
    'QRT-WRONG-SHARE',
    `${needed} shares are needed, and standard input had ${given}`,
    'Pass one share per line, or run the command at a terminal, which asks for one at a time.',
  );
}

/** Whether the first line has ended and is enough. */
function withFirst(isEnough: (line: string) => boolean = () => true): (text: string) => boolean {
  return (text) => text.includes('\n') && isEnough(text.slice(0, text.indexOf('\n')));
}

/** The first lines of a pipe that are not empty, at most this many. */
async function pipedLines(stdin: Readable, count: number): Promise<readonly string[]> {
  const linesOf = (text: string) => text.split('\n').filter((line) => line.trim() !== '');
  const isEnough = (text: string) => linesOf(text.slice(0, text.lastIndexOf('\n') + 1)).length >= count;
  return linesOf(await piped(stdin, isEnough, count * LONGEST_SHARE)).slice(0, count);
}

/** Reads a pipe until that is enough, or until it is too long for shares. */
async function piped(
  stdin: Readable,
  isEnough: (text: string) => boolean,
  longest: number = LONGEST_SHARE,
): Promise<string> {
  const chunks: Buffer[] = [];
  let text = '';
  for await (const chunk of stdin) {
    chunks.push(Buffer.from(chunk));
    text = decodeText(Buffer.concat(chunks));
    if (isEnough(text) || text.length > longest) break;
  }
  return text;
}

async function typed(input: ShareInput, question: string, isEnough?: (text: string) => boolean): Promise<string> {
  const text = await readHidden(input, question, isEnough);
  if (text === null) throw new Error('ended by Ctrl-C; no share was given');
  return text;
}

/** Says how many shares have been given and what the next share holder has to do. */
export function renderTurn({ given, required }: { readonly given: number; readonly required: number }): string {
  return `${given}/${required} shares; the next share holder runs the same command`;
}
