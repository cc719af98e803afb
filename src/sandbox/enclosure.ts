import type { Duplex } from 'node:stream';
import type { Endpoint, IsolationReport } from '../protocol/sandbox/network.js';
/** An active engine stops within seconds. */
export const GRACE_MS = 30_000;
/** While it restores, an engine has the snapshot unpacked and as a database, whose pages are half full. */
export const SPACE_FACTOR = 4;

/** What a binary gets from its host. */
export interface Shared {
  /** Directory of the local host that it sees as its plugin directory. */
  readonly plugins: string | null;
  /** Directory of the local host that it sees as {@link KEYS}. @default none */
  readonly keys?: string | undefined;
  /** Environment variables. They must not be secret. @default none */
  readonly variables?: Readonly<Record<string, string>> | undefined;
}

/** A place in which a binary sees none of its host's data, and reaches only the seal's key service. */
export interface Enclosure {
  readonly proof: IsolationReport;
  /** Connects to {@link ENGINE}. */
  readonly dial: () => Promise<Duplex>;
  /** Verifies from inside that these addresses are unreachable. */
  forbid(forbidden: readonly Endpoint[]): Promise<void>;
  /** Asks the running binary to stop, and waits for that. */
  stop(): Promise<void>;
  /** Leaves {@link DATA} empty, after {@link stop}. */
  clearData(): Promise<void>;
  /** Writes a private file. @param path as binaries see it */
  write(path: string, content: Buffer | string): Promise<void>;
  /** Starts a binary after {@link stop}. */
  start(program: string, shared: Shared, args: readonly string[]): Promise<void>;
  /** What the current binary has printed since the last call. */
  output(): Promise<string>;
  /** Stops all processes and deletes all files. */
  close(): Promise<void>;
}
