// One client for each server, which never retries and follows no redirect. None of the product's code is involved.
import { randomUUID } from 'node:crypto';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { Target } from '../platforms/hosts/strict-clients.js';
import { until } from '../until.js';

const TIMEOUT_MS = 2_000;
const PAUSE_MS = 100;

/** Writes numbered secrets to a mount of KV version 1, each on a new connection. */
export class Writers {
  /** By address: the key and the time of each acknowledged write. */
  readonly #acknowledged = new Map<string, { readonly key: string; readonly at: number }[]>();
  readonly #path: string;
  readonly #loops: readonly Promise<void>[];
  #isRunning = true;

  constructor(
    private readonly target: Target,
    mount: string,
  ) {
    this.#path = `${mount}/${randomUUID()}`;
    this.#loops = target.addresses.map((address, index) => this.#keepWriting(address, index));
  }

  /** Waits until each of these servers has acknowledged a write from now on. */
  async awaitWrites(addresses = this.target.addresses, deadlineMs = 90_000): Promise<void> {
    const since = performance.now();
    const silent = () => addresses.filter((address) => this.#timesOf(address, since).length === 0);
    await until('the servers take writes', async () => silent().length === 0 || { not: silent() }, deadlineMs);
  }

  /** The longest time, from then until now, in which one of these servers acknowledged no write. Milliseconds. */
  outage(addresses: readonly string[], since: number): number {
    const gapsOf = (times: readonly number[]) => times.slice(1).map((at, index) => at - (times[index] ?? at));
    const now = performance.now();
    return Math.max(...addresses.flatMap((address) => gapsOf([since, ...this.#timesOf(address, since), now])));
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  /** Stops, and returns how many writes were acknowledged, and those of them that are not stored. */
  async verify(): Promise<{ readonly acknowledged: number; readonly lost: readonly string[] }> {
    await this.stop();
    const { body } = await this.#send(this.target.addresses[0] ?? '', 'LIST', '');
    const stored = new Set<string>(JSON.parse(body).data.keys);
    const keys = [...this.#acknowledged.values()].flat().map(({ key }) => key);
    return { acknowledged: keys.length, lost: keys.filter((key) => !stored.has(key)) };
  }

  #timesOf(address: string, since: number): number[] {
    return (this.#acknowledged.get(address) ?? []).map(({ at }) => at).filter((at) => at > since);
  }

  async #keepWriting(address: string, index: number): Promise<void> {
    const acknowledged: { key: string; at: number }[] = [];
    this.#acknowledged.set(address, acknowledged);
    for (let count = 0; this.#isRunning; count += 1) {
      const key = `${index}-${count}`;
      const answer = await this.#send(address, 'PUT', key).catch(() => null);
      if (answer?.status === 204) acknowledged.push({ key, at: performance.now() });
      await delay(PAUSE_MS);
    }
  }

  #send(address: string, method: string, key: string): Promise<{ status: number | undefined; body: string }> {
    const { ca, token } = this.target;
    const options = { method, ca, headers: { 'x-vault-token': token }, agent: false };
    return new Promise((resolve, reject) => {
      const url = `${address}/v1/${this.#path}/${key}`;
      request(url, { ...options, signal: AbortSignal.timeout(TIMEOUT_MS) }, (response) => {
        text(response).then((body) => resolve({ status: response.statusCode, body }), reject);
      })
        .on('error', reject)
        .end(method === 'PUT' ? '{"value":1}' : undefined);
    });
  }
}
