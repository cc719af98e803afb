import { stripVTControlCharacters } from 'node:util';
import { maskSecrets } from '../../lib/index.js';
import { logLines, MASKED, visible } from '../../schema/index.js';

export type LogSource = 'agent' | 'engine' | 'console';

/** One line of a log, as `quorate logs --json` prints it. It has no control characters, and secrets are masked. */
export interface LogLine {
  readonly node: string;
  readonly source: LogSource;
  /** ISO 8601, UTC; null when the line has no timestamp. */
  readonly time: string | null;
  readonly text: string;
}

/** Lines of one log as they were written, oldest first. */
export interface RawLog {
  readonly source: LogSource;
  readonly lines: readonly string[];
}

const TIMESTAMP = /(?:^|"@timestamp":")(\d{4}-\d\d-\d\dT[\d:.]+(?:Z|[+-]\d\d:?\d\d))/;
/** Key shares and keys have no prefix: 32 bytes or more in hex or base64. Checksums that are labeled stay. */
const KEY = /(?<!sha256\W{1,3}|[A-Za-z0-9+/])[A-Za-z0-9+/]{43,}={0,2}/gi;

/** Masks tokens, keys, key shares and passwords. Nothing should log them: this is the second line of defense. */
export function redacted(text: string): string {
  const isKey = (word: string) =>
    /^[0-9a-f]{64,}$/i.test(word) || [/\d|[+=]/, /[a-z]/, /[A-Z]/].every((kind) => kind.test(word));
  return maskSecrets(text).replace(KEY, (word) => (isKey(word) ? MASKED : word));
}

/** Merges the logs of one node by time. A line without a timestamp stays behind the line before it. */
export function merged(node: string, logs: readonly RawLog[]): LogLine[] {
  const all = logs.flatMap(({ source, lines }) => {
    // Masked as one text, because a private key has several lines.
    const text = lines.map((line) => stripVTControlCharacters(source === 'agent' ? standardFormat(line) : line));
    const own = logLines(redacted(text.join('\n'))).map((line) => ({
      node,
      source,
      time: timeOf(line),
      text: visible(line),
    }));
    let at = own.find(({ time }) => time !== null)?.time ?? '';
    return own.map((line) => {
      if (line.time !== null && line.time > at) at = line.time;
      return { line, at };
    });
  });
  return all.sort((a, b) => Number(a.at > b.at) - Number(a.at < b.at)).map(({ line }) => line);
}

/** A line as text, prefixed with its node and source. */
export function lineText({ node, source, text }: LogLine): string {
  return `${node} ${source.padEnd(7)} ${text}`;
}

function timeOf(line: string): string | null {
  const time = Date.parse(TIMESTAMP.exec(line)?.[1] ?? '');
  return Number.isNaN(time) ? null : new Date(time).toISOString();
}

/** A JSON line of the agent in the format of the engine's log; any other line as it is. */
function standardFormat(line: string): string {
  if (!line.startsWith('{"level":')) return line;
  try {
    const { level, time, machine: _, msg, ...fields } = JSON.parse(line);
    const values = Object.entries(fields).map(([name, value]) => `${name}=${JSON.stringify(value)}`);
    return `${time} ${`[${level.toUpperCase()}]`.padEnd(7)} ${[msg, values.join(' ')].filter(Boolean).join(': ')}`;
  } catch {
    return line;
  }
}
