// Clients that record their requests, and the check of such a history with Porcupine.
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { Agent } from 'node:https';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { execa } from 'execa';
import { httpText } from '../../../src/lib/index.js';
import { go } from '../agent/go.js';
import { MOUNT } from '../labs/lab-access.js';
import { Random } from '../property/sim/random.js';

export const CLIENTS = 5;
const KEYS = 3;
const KEPT_CONNECTIONS = 9;
const TIMEOUT_MS = 5_000;
const PAUSE_MS = 20;
const AFTER_FAILURE_MS = 250;

/** One request and its answer. Times are in microseconds. */
export interface Request {
  readonly client: number;
  readonly key: string;
  readonly kind: 'read' | 'write' | 'cas';
  /** `rejected`: the version did not match. `unknown`: a timeout or any other error, after which it may still happen. */
  readonly outcome: 'ok' | 'rejected' | 'unknown';
  readonly value: string;
  /** The version that a compare-and-set expects. */
  readonly expect: number;
  /** The version that was read or created. */
  readonly version: number;
  readonly call: number;
  readonly return: number;
}

export interface Endpoint {
  /** Each request goes there on a new connection. */
  readonly address: string;
  readonly ca: string;
  readonly token: string;
  /** @default 5 s */
  readonly timeoutMs?: number;
}

/** Clients that read, write and compare-and-set a few new keys with unique values, until they are stopped. */
export class Recording {
  readonly history: Request[] = [];
  readonly #prefix = randomUUID();
  readonly #clients: readonly Promise<void>[];
  #running = true;

  constructor(private readonly endpoint: Endpoint) {
    this.#clients = Array.from({ length: CLIENTS }, (_, client) => this.#run(client));
  }

  get writes(): number {
    return this.history.filter(({ kind, outcome }) => kind !== 'read' && outcome === 'ok').length;
  }

  async stop(): Promise<readonly Request[]> {
    this.#running = false;
    await Promise.all(this.#clients);
    return this.history;
  }

  /**
   * Opens connections to one node, as SDKs keep them.
   *
   * @returns a function that sends a read on each of them
   */
  async connect(address: string): Promise<() => Promise<void>> {
    const agent = new Agent({ keepAlive: true });
    const read = async (_: unknown, index: number) => {
      const asked = {
        client: CLIENTS + index,
        key: `key-${index % KEYS}`,
        kind: 'read',
        value: '',
        expect: 0,
        call: now(),
      } as const;
      const answer = await this.#send(address, asked, agent).catch(() => UNKNOWN);
      if (answer.outcome === 'ok') this.history.push({ ...asked, ...answer, return: now() });
    };
    await Promise.all(Array.from({ length: KEPT_CONNECTIONS }, read));
    return async () =>
      void (await Promise.all(Array.from({ length: KEPT_CONNECTIONS }, read)).finally(() => agent.destroy()));
  }

  async #run(client: number): Promise<void> {
    const random = new Random(client);
    const versions = new Map<string, number>();
    for (let count = 0; this.#running; count += 1) {
      const key = `key-${random.below(KEYS)}`;
      const kind = random.pick(['read', 'read', 'write', 'cas'] as const) ?? 'read';
      const asked = { client, key, kind, value: `${client}.${count}`, expect: versions.get(key) ?? 0, call: now() };
      const answer = await this.#send(this.endpoint.address, asked).catch(() => UNKNOWN);
      // A read without an answer has no effect.
      if (kind !== 'read' || answer.outcome === 'ok') this.history.push({ ...asked, ...answer, return: now() });
      if (answer.outcome === 'ok') versions.set(key, answer.version);
      await delay(answer.outcome === 'unknown' ? AFTER_FAILURE_MS : PAUSE_MS);
    }
  }

  /** Follows one redirect, as the stock client does, and never repeats a request. */
  async #send(
    address: string,
    { key, kind, value, expect }: Pick<Request, 'key' | 'kind' | 'value' | 'expect'>,
    agent: Agent | false = false,
  ) {
    const { ca, token, timeoutMs = TIMEOUT_MS } = this.endpoint;
    const body = kind === 'read' ? null : { data: { value }, ...(kind === 'cas' && { options: { cas: expect } }) };
    const request = {
      method: body ? 'POST' : 'GET',
      body: body && JSON.stringify(body),
      headers: { 'x-vault-token': token },
      signal: AbortSignal.timeout(timeoutMs),
      agent,
      ca,
    };
    const first = await httpText({ ...request, url: `${address}/v1/${MOUNT}/data/${this.#prefix}/${key}` });
    const { status, text } =
      first.status === 307 ? await httpText({ ...request, url: `${first.headers.location}` }) : first;
    const { data, errors } = JSON.parse(text);
    if (kind === 'read' && status === 200) return ok(data.metadata.version, data.data.value);
    // A missing mount is a 404 with a message.
    if (kind === 'read' && status === 404 && errors?.length === 0) return ok(0, '');
    if (kind !== 'read' && status === 200) return ok(data.version, value);
    const isRejected = kind === 'cas' && status === 400 && text.includes('did not match the current version');
    return isRejected ? ({ outcome: 'rejected', version: 0 } as const) : UNKNOWN;
  }
}

const UNKNOWN = { outcome: 'unknown', version: 0 } as const;
const ok = (version: number, value: string) => ({ outcome: 'ok', version, value }) as const;
const now = () => Math.round(performance.now() * 1_000);

/** The result of a check. `Unknown` means that the search timed out, which is no pass. */
export interface Verdict {
  readonly result: 'Ok' | 'Illegal' | 'Unknown';
  /** Unless it is `Ok`: the directory with `history.json` and Porcupine's `history.html`. */
  readonly kept?: string;
}

/** Checks whether the requests can be put into one order that agrees with their answers and their times. */
export async function checkHistory(history: readonly Request[]): Promise<Verdict> {
  const dir = mkdtempSync(path.join(tmpdir(), 'history-'));
  const [checker, file] = [path.join(dir, 'checker'), path.join(dir, 'history.json')];
  writeFileSync(file, JSON.stringify(history));
  await go(path.join(import.meta.dirname, 'checker'), 'build', '-buildvcs=false', '-o', checker, '.');
  const result = (await execa(checker, [file, path.join(dir, 'history.html')])).stdout as Verdict['result'];
  rmSync(result === 'Ok' ? dir : checker, { recursive: true });
  return result === 'Ok' ? { result } : { result, kept: dir };
}

/** A read that returned an older version than a write that was acknowledged before the read began. */
export function staleRead(history: readonly Request[]): readonly [write: Request, read: Request] | undefined {
  const writes = history.filter(({ kind, outcome }) => kind !== 'read' && outcome === 'ok');
  for (const read of history.filter(({ kind }) => kind === 'read')) {
    const write = writes.find((one) => one.key === read.key && one.return < read.call && one.version > read.version);
    if (write) return [write, read];
  }
  return undefined;
}
