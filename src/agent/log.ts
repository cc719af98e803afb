import { writeSync } from 'node:fs';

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
}

/**
 * Logs JSON lines to standard output, which the machine's driver or the systemd journal keeps. Secrets are redacted.
 * There is no logging library, because it would cost every agent 2 MB of memory.
 */
export function agentLog(machineId: string, write: (line: string) => void = toStandardOutput): AgentLog {
  const say =
    (level: string): Say =>
    (fields, message) => {
      const line = { level, time: new Date().toISOString(), machine: machineId, ...fields, msg: message };
      write(`${JSON.stringify(line, strikeOut)}\n`);
    };
  return { info: say('info'), warn: say('warn'), error: say('error') };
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
