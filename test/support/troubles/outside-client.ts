import { get } from 'node:https';
import { setTimeout as delay } from 'node:timers/promises';

const DEADLINE_MS = 10_000;
const PAUSE_MS = 1_000;

/** A read that every server has to answer. */
export interface Read {
  /** IP addresses, each of which serves port 8200. */
  readonly servers: readonly string[];
  readonly path: string;
  readonly ca: string;
  readonly token: string;
}

/** Reads a secret from every server, each time on a new connection, and without any of the product's code. */
export class OutsideClient {
  readonly #startedAt = performance.now();
  /** By server: when the last successful request began. */
  readonly #served = new Map<string, number>();
  readonly #loops: readonly Promise<void>[];
  #isRunning = true;

  constructor(private readonly read: Read) {
    this.#loops = read.servers.map((server) => this.#keepReading(server));
  }

  /** The servers that have answered no request that began after this moment of `performance.now()`. */
  unservedSince(moment: number): string[] {
    return this.read.servers.filter((server) => (this.#served.get(server) ?? this.#startedAt) < moment);
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  async #keepReading(server: string): Promise<void> {
    while (this.#isRunning) {
      const began = performance.now();
      if (await this.#isServedBy(server)) this.#served.set(server, began);
      await delay(PAUSE_MS);
    }
  }

  #isServedBy(server: string): Promise<boolean> {
    const { path, ca, token } = this.read;
    const options = { ca, headers: { 'x-vault-token': token }, agent: false, signal: AbortSignal.timeout(DEADLINE_MS) };
    return new Promise((resolve) => {
      get(`https://${server}:8200/v1/${path}`, options, (response) => {
        response.on('error', () => undefined).resume();
        resolve(response.statusCode === 200);
      }).on('error', () => resolve(false));
    });
  }
}
