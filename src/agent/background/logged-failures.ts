import { maskSecrets } from '../../lib/program-output.js';
import type { BackgroundKind } from '../../protocol/index.js';

/** One lease, role, issuer or task that fails. */
export interface Failure {
  readonly kind: BackgroundKind;
  /** What identifies the mount: a lease id, the mount's path, or its accessor. */
  readonly source: string;
  /** As the engine wrote it; see {@link presentable}. */
  readonly error: string;
}

interface Logged extends Failure {
  readonly at: number;
  /** It is over if it has not been logged again by then. */
  readonly until: number;
}

const ENTRY = /^(\S+) \[(?:ERROR|INFO)\] +(\S+): ([^:]+):(.*)$/;
/** The engine retries a revocation within eight minutes, and an attempt takes up to 90 s. */
const REVOCATION_MS = 10 * 60_000;
/** Periodic tasks run every minute, and a connection attempt may take two. */
const FIRST_MS = 150_000;
/** A rotation is retried every 10 to 15 s. */
const LEAST_MS = 45_000;
const MOST_MS = 15 * 60_000;
const MOST_LEASES = 10_000;
const ERROR_LENGTH = 300;

/** The background work that fails according to the engine's log. No API reports work that is still being retried. */
export class LoggedFailures {
  readonly #logged = new Map<string, Logged>();

  /** @param entry one entry of the log, on one line and in the standard format */
  note(entry: string): void {
    // Substrings of the original would keep the whole page of the log in memory.
    const [, time = '', module = '', message = '', rest = ''] = ENTRY.exec(structuredClone(entry)) ?? [];
    const at = Date.parse(time);
    if (Number.isNaN(at)) return;
    if (module.endsWith('expiration')) this.#noteLease(at, message, rest);
    else if (message.startsWith('unable to rotate')) {
      const { role, name = role, error = message } = fieldsOf(rest);
      const source = /\.([^.]+_[0-9a-f]{8})\b/.exec(module)?.[1] ?? module;
      this.#noteTask(at, { kind: 'rotation', source, error: name ? `role ${name}: ${error}` : error }, name);
    } else if (message === 'error rolling back') {
      const { path: source = '', error = message } = fieldsOf(rest);
      // The mount is being moved or disabled, or the engine is shutting down.
      if (/context canceled|unsupported path|no handler for route|is sealed/.test(error)) return;
      const kind = /building CRLs/.test(error) ? 'crl' : /\brotating\b/.test(error) ? 'rotation' : 'periodic';
      this.#noteTask(at, { kind, source, error });
    }
  }

  /** @param now milliseconds since the epoch */
  current(now: number): Failure[] {
    for (const [key, { at }] of this.#logged) if (now - at > MOST_MS) this.#logged.delete(key);
    return [...this.#logged.values()].filter(({ until }) => until > now);
  }

  #noteLease(at: number, message: string, rest: string): void {
    const { lease_id: source = '', error = message } = fieldsOf(rest);
    if (message === 'revoked lease') this.#logged.delete(source);
    if (message === 'failed to revoke lease' && (this.#logged.size < MOST_LEASES || this.#logged.has(source)))
      this.#logged.set(source, { kind: 'revocation', source, error, at, until: at + REVOCATION_MS });
  }

  /** Success is not logged, so a failure ends when two retries in a row have not repeated it. */
  #noteTask(at: number, failure: Failure, name = ''): void {
    const key = [failure.kind, failure.source, name].join(' ');
    const last = this.#logged.get(key);
    const lasts = last ? Math.max(LEAST_MS, 2.5 * (at - last.at)) : FIRST_MS;
    this.#logged.set(key, { ...failure, at, until: at + lasts });
  }
}

/** `name=value` and `name="a value"`. An error of several lines follows `error= ` and takes the rest. */
function fieldsOf(text: string): Partial<Record<string, string>> {
  const fields = text.matchAll(/(\w+)=(?:"((?:[^"\\]|\\.)*)"|(?<=error=) (.*)|(\S*))/g);
  return Object.fromEntries(Array.from(fields, ([, name, quoted, lines, word]) => [name, quoted ?? lines ?? word]));
}

/** An error of the engine as one short line without secrets. A database's syntax error quotes the statement. */
export function presentable(error: string): string {
  const line = maskSecrets(error.replace(/\\[nt]/g, ' '))
    .replace(/\\(["\\])/g, '$1')
    .replace(/\s+/g, ' ')
    .replace(/failed to revoke entry: resp: \S+ err: |\d+ errors? occurred: \* /g, '')
    .replace(/\bnear ["'].*/, 'near (masked)')
    .trim();
  return line.length > ERROR_LENGTH ? `${line.slice(0, ERROR_LENGTH)}…` : line;
}
