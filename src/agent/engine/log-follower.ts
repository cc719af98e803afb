import { lastPage, nextPage } from '../commands/logs.js';
import { logEntries } from './log-file.js';

/** 16 MiB, the size at which the log is rotated. */
const MOST_PAGES = 32;

/** Reads each entry of the engine's log once, beginning with its last page. */
export class LogFollower {
  #cursor: string | undefined;

  constructor(private readonly path: string) {}

  /** @param note gets each new entry, and its time in milliseconds since the epoch (NaN if it has none) */
  async read(note: (entry: string, at: number) => void): Promise<void> {
    for (let page = 0; page < MOST_PAGES; page += 1) {
      const { lines, cursor } = await (this.#cursor
        ? nextPage(this.path, this.#cursor)
        : lastPage(this.path, Infinity));
      if (cursor === this.#cursor) return;
      this.#cursor = cursor;
      for (const entry of logEntries(lines)) note(entry, Date.parse(entry.slice(0, entry.indexOf(' '))));
    }
  }
}
