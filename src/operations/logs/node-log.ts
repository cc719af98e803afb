import { AgentClient } from '../../channel/index.js';
import { promptly } from '../../lib/index.js';
import type { PlatformClient } from '../../platforms/index.js';
import { logLines, reasonOf } from '../../schema/index.js';
import { type LogLine, type LogSource, merged, type RawLog } from './lines.js';

/** Lines of a log that are requested and remembered at least, so that two reads of it overlap. */
const WINDOW_LINES = 200;
const PLATFORM_MS = 60_000;

/** The result of one read. */
export interface Reading {
  /** Those that no earlier read returned. */
  readonly lines: readonly LogLine[];
  /** Who had the logs; null when nobody had any. */
  readonly from: 'agent' | 'platform' | null;
  /** What is missing, and why; null when nothing is. */
  readonly notice: string | null;
}

/** How to read logs. */
export interface LogOptions {
  /** Lines of each log in the first read. */
  readonly lines: number;
  /** Whether only the platform is asked. @default the agent first */
  readonly platform?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** Reads the logs of one node: from its agent while that answers, otherwise from the platform. */
export class NodeLog {
  readonly #cursors: Partial<Record<LogSource, string | undefined>> = {};
  readonly #seen = new Map<LogSource, readonly string[]>();
  readonly #window: number;

  constructor(
    private readonly client: Pick<PlatformClient, 'channel' | 'logs'>,
    private readonly id: string,
    private readonly options: LogOptions,
  ) {
    this.#window = Math.max(options.lines, WINDOW_LINES);
  }

  /** The end of the logs at first, then what was added since the last call. Failures are reported in the result. */
  async read(): Promise<Reading> {
    if (this.options.platform) return await this.#fromPlatform(null);
    try {
      return await this.#fromAgent();
    } catch (error) {
      return await this.#fromPlatform(`its agent sent no logs (${reasonOf(error)})`);
    }
  }

  async #fromAgent(): Promise<Reading> {
    const { agent, engine } = this.#cursors;
    const client = new AgentClient(await this.client.channel(this.id));
    const reply = await client.logs({ lines: this.#window, agent, engine }, this.options.signal);
    const logs = (['agent', 'engine'] as const).flatMap((source) => {
      const page = reply[source];
      if (page === null) return [];
      const isContinued = this.#cursors[source] !== undefined;
      this.#cursors[source] = page.cursor;
      return [isContinued ? this.#added(source, page.lines) : this.#unseen(source, page.lines)];
    });
    const notice = reply.engine === null ? "its disk does not answer, so the engine's log is missing" : null;
    return { lines: merged(this.id, logs), from: 'agent', notice };
  }

  /** @param why the agent was of no use; null when it was not asked */
  async #fromPlatform(why: string | null): Promise<Reading> {
    const notice = (text: string) => (why === null ? text : `${why}; ${text}`);
    const { signal } = this.options;
    const bounded = AbortSignal.any([AbortSignal.timeout(PLATFORM_MS), ...(signal ? [signal] : [])]);
    try {
      const found = await promptly(
        bounded,
        async () => (await this.client.logs?.(this.id, this.#window, bounded)) ?? [],
      );
      if (found.length === 0) return { lines: [], from: null, notice: notice('the platform has no logs of it') };
      const logs = found.map(({ source, text }) => {
        this.#cursors[source] = undefined;
        return this.#unseen(source, logLines(text));
      });
      return { lines: merged(this.id, logs), from: 'platform', notice: why && notice("showing the platform's logs") };
    } catch (error) {
      return { lines: [], from: null, notice: notice(`the platform's logs cannot be read (${reasonOf(error)})`) };
    }
  }

  #added(source: LogSource, lines: readonly string[]): RawLog {
    this.#seen.set(source, [...(this.#seen.get(source) ?? []), ...lines].slice(-this.#window));
    return { source, lines };
  }

  /** The new lines in the end of a log. Equal lines are counted, because a crash loop repeats them. */
  #unseen(source: LogSource, end: readonly string[]): RawLog {
    const seen = this.#seen.get(source);
    this.#seen.set(source, end);
    if (seen === undefined) return { source, lines: end.slice(Math.max(0, end.length - this.options.lines)) };
    const counts = new Map<string, number>();
    for (const line of seen) counts.set(line, (counts.get(line) ?? 0) + 1);
    const isNew = (line: string) => {
      const count = counts.get(line) ?? 0;
      counts.set(line, count - 1);
      return count <= 0;
    };
    return { source, lines: end.filter(isNew) };
  }
}
