import { randomBytes } from 'node:crypto';
import { writeSync } from 'node:fs';
import type { LogPage } from '../protocol/index.js';

/** Fields that may hold a secret, at any depth of a log line. */
const SECRET_FIELDS = new Set([
  'token',
  'root_token',
  'seal_token',
  'seal_keys',
  'seal_credentials',
  'storage_credentials',
  'minter_token',
  'client_token',
  'key',
  'keys',
  'unseal_key',
  'share',
  'shares',
  'recipients',
  'password',
]);

const STANDARD_OUTPUT = 1;

type Say = (fields: Readonly<Record<string, unknown>>, message: string) => void;

/** The agent's log. */
export interface AgentLog {
  readonly info: Say;
  readonly warn: Say;
  readonly error: Say;
  /** Its last lines. On a machine the agent cannot read the journal that has the others. */
  readonly recent: RecentLines;
}

/**
 * Logs JSON lines to standard output, which the machine's driver or the systemd journal keeps. Secrets are redacted.
 * There is no logging library, because it would cost every agent 2 MB of memory.
 */
export function agentLog(machineId: string, write: (line: string) => void = toStandardOutput): AgentLog {
  const recent = new RecentLines();
  const say =
    (level: string): Say =>
    (fields, message) => {
      const line = { level, time: new Date().toISOString(), machine: machineId, ...fields, msg: message };
      const text = JSON.stringify(line, strikeOut);
      recent.add(text);
      write(`${text}\n`);
    };
  return { info: say('info'), warn: say('warn'), error: say('error'), recent };
}

const RECENT_CHARACTERS = 128 * 1024;

/** The last lines of this run of the agent, in memory. */
class RecentLines {
  /** Tells the cursors of this run from those of earlier ones. */
  readonly #run = randomBytes(4).toString('hex');
  readonly #lines: string[] = [];
  #characters = 0;
  #dropped = 0;

  add(line: string): void {
    this.#lines.push(line);
    this.#characters += line.length;
    while (this.#characters > RECENT_CHARACTERS) {
      this.#characters -= this.#lines.shift()?.length ?? 0;
      this.#dropped += 1;
    }
  }

  /** The lines after the cursor: all of them if it is from an earlier run. Without a cursor, the last `count` lines. */
  page(count: number, cursor?: string): LogPage {
    const [position, run] = cursor?.split('-') ?? [];
    const after = run === this.#run ? Math.max(0, Number(position) - this.#dropped) : 0;
    const lines = this.#lines.slice(cursor === undefined ? -count : after);
    return { lines, cursor: `${this.#dropped + this.#lines.length}-${this.#run}` };
  }
}

/** Lines that are kept while they cannot be written. */
const KEPT_LINES = 200;

/** Writes to standard output, which is a file of the machine: while its disk hangs, the lines wait in memory. */
export function whileWritable(isWritable: () => boolean, write = toStandardOutput): (line: string) => void {
  const waiting: string[] = [];
  return (line) => {
    waiting.push(line);
    if (isWritable()) for (const each of waiting.splice(0)) write(each);
    else if (waiting.length > KEPT_LINES) waiting.shift();
  };
}

/** Writes synchronously, so that the last lines before the agent ends are not lost. Errors are ignored. */
function toStandardOutput(line: string): void {
  try {
    writeSync(STANDARD_OUTPUT, line);
  } catch {}
}

function strikeOut(name: string, value: unknown): unknown {
  return SECRET_FIELDS.has(name) ? '[redacted]' : value;
}
