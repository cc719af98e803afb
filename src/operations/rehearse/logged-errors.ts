import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { endOfOutput } from '../../lib/index.js';

/** Whatever needs another server fails in the sandbox with every release, whenever it is due. */
const EXPECTED =
  /^(expiration|rollback|storage\.raft)\b|context canceled|network is unreachable|connection refused|dial (tcp|udp|unix)|i\/o timeout|Unix syslog delivery error/;
const MOST_ERRORS = 1_000;

/** Finds the errors in an engine's log that earlier releases did not log. */
export class LoggedErrors {
  /** Whether the last {@link fresh} read that the engine could not connect to syslog. It waits only milliseconds. */
  missedSyslog = false;
  readonly #known = new Set<string>();
  #since = 0;

  constructor(private readonly file: string) {}

  /** Ignores what has been logged since the last call, such as the errors of a shutdown. */
  async skip(): Promise<void> {
    this.#since = (await stat(this.file)).size;
  }

  /**
   * Reads on. Each kind of error is returned only once in all calls.
   *
   * @param stores paths of the key-value mounts, whose secrets must not be named
   */
  async fresh(stores: readonly string[]): Promise<string[]> {
    const start = this.#since;
    await this.skip();
    const found: string[] = [];
    this.missedSyslog = false;
    for await (const line of createInterface(createReadStream(this.file, { start }))) {
      const [, error] = /^\S+ \[ERROR\] +(.*)/.exec(line) ?? [];
      if (error?.includes('Unix syslog delivery error')) this.missedSyslog = true;
      if (error === undefined || EXPECTED.test(error) || this.#known.size >= MOST_ERRORS) continue;
      const kind = error.replace(/[0-9a-f-]{8,}|\d+/g, '#').replace(/ (?!path=)\w+=.*/, '');
      if (!this.#known.has(kind)) found.push(withoutSecretPaths(error, stores));
      this.#known.add(kind);
    }
    return found;
  }
}

/** A path may contain blanks, so the rest of the line goes with it. */
export function withoutSecretPaths(line: string, stores: readonly string[]): string {
  const cut = [...stores, 'logical/', 'cubbyhole/'].reduce((text, mount) => {
    const at = text.indexOf(mount);
    return at < 0 ? text : `${text.slice(0, at + mount.length)}…`;
  }, line);
  return endOfOutput(cut);
}
