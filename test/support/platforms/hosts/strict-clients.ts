// Clients that never retry, follow no redirect and know one address. None of the product's code is involved.
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type ClientHttp2Session, connect } from 'node:http2';
import { Agent, request } from 'node:https';
import type { Writable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { type ConnectionOptions, createSecureContext } from 'node:tls';

const TIMEOUT_MS = 30_000;
/** A large body is sent slowly, so that most moments fall into the middle of a request. */
const LARGE = { bytes: 200_000, pieces: 8, pauseMs: 15 };

/** Where clients connect. */
export interface Target {
  /** Each `https://HOST:PORT`. */
  readonly addresses: readonly string[];
  readonly ca: string;
  readonly token: string;
  /** The name in the certificate. @default the host of each address */
  readonly servername?: string;
}

/** What clients have seen. */
export interface Outcome {
  readonly requests: number;
  readonly failures: readonly string[];
  readonly slowestMs: number;
}

interface Habit {
  readonly protocol: 'HTTP/1.1' | 'HTTP/2';
  /** An idle client keeps its connection, and uses it only before and after the work. */
  readonly connection: 'kept' | 'new' | 'idle';
  readonly body: 'small' | 'large';
}

const HABITS: readonly Habit[] = (['HTTP/1.1', 'HTTP/2'] as const).flatMap((protocol): Habit[] => [
  { protocol, connection: 'kept', body: 'small' },
  { protocol, connection: 'new', body: 'small' },
  { protocol, connection: 'kept', body: 'large' },
  { protocol, connection: 'new', body: 'large' },
  { protocol, connection: 'idle', body: 'small' },
]);

/**
 * Runs the work while ten clients send requests, one for each protocol, kind of connection and size of body. They are spread
 * over the addresses.
 *
 * @param pauseMs between a client's requests
 * @param bodies without large ones there are six clients, which leave the servers mostly idle
 */
export async function withStrictClients<T>(
  { addresses, ...login }: Target,
  work: () => Promise<T>,
  pauseMs = 50,
  bodies: readonly Habit['body'][] = ['small', 'large'],
): Promise<Outcome & { readonly result: T }> {
  const isIdle = ({ connection }: Habit) => Number(connection === 'idle');
  const habits = HABITS.filter(({ body }) => bodies.includes(body)).sort((a, b) => isIdle(a) - isIdle(b));
  const clients = habits.map((habit, index) => new Client(addresses[index % addresses.length] ?? '', login, habit));
  await Promise.all(clients.map((client) => client.send()));
  let isWorking = true;
  const working = work().finally(() => {
    isWorking = false;
  });
  const keepSending = async (client: Client) => {
    for (; isWorking; await delay(pauseMs)) if (client.habit.connection !== 'idle') await client.send();
    await client.send();
    client.close();
  };
  await Promise.allSettled([working, ...clients.map(keepSending)]);
  return { ...totalOf(clients), result: await working };
}

export function totalOf(outcomes: readonly Outcome[]): Outcome {
  return {
    requests: outcomes.reduce((sum, { requests }) => sum + requests, 0),
    failures: outcomes.flatMap(({ failures }) => failures),
    slowestMs: Math.max(...outcomes.map(({ slowestMs }) => slowestMs)),
  };
}

export function describeOutcome({ requests, failures, slowestMs }: Outcome): string {
  return `${failures.length} of ${requests} requests failed, slowest ${(slowestMs / 1000).toFixed(2)} s`;
}

class Client implements Outcome {
  requests = 0;
  readonly failures: string[] = [];
  slowestMs = 0;
  readonly #agent: Agent;
  readonly #tls: ConnectionOptions;
  readonly #json: string;
  readonly #expected: RegExp;
  #session: ClientHttp2Session | undefined;

  constructor(
    private readonly address: string,
    private readonly login: Omit<Target, 'addresses'>,
    readonly habit: Habit,
  ) {
    this.#tls = {
      secureContext: createSecureContext({ ca: login.ca }),
      ...(login.servername && { servername: login.servername }),
    };
    this.#agent = new Agent({ ...this.#tls, keepAlive: habit.connection !== 'new' });
    const content = randomBytes(habit.body === 'large' ? LARGE.bytes : 16);
    this.#json = JSON.stringify({ input: content.toString('base64') });
    this.#expected =
      habit.body === 'large' ? new RegExp(`^200 .*${createHash('sha256').update(content).digest('hex')}`) : /^204 /;
  }

  /** A small body is stored. A large one is only hashed by the leader, so that the cluster does not grow. */
  async send(): Promise<void> {
    const { protocol, connection, body } = this.habit;
    const isLarge = body === 'large';
    const path = isLarge ? '/v1/sys/tools/hash' : '/v1/cubbyhole/strict';
    const began = performance.now();
    const sent = protocol === 'HTTP/2' ? this.#overHttp2(path, this.#json) : this.#overHttp1(path, this.#json);
    const answer = await sent.catch(String);
    this.requests += 1;
    const pauses = isLarge ? LARGE.pieces * LARGE.pauseMs : 0;
    this.slowestMs = Math.max(this.slowestMs, performance.now() - began - pauses);
    if (this.#expected.test(answer)) return;
    const time = new Date().toISOString().slice(11, 23);
    this.failures.push(`${time} ${this.address} ${protocol} ${connection} ${body}: ${answer.slice(0, 120).trim()}`);
  }

  close(): void {
    this.#agent.destroy();
    this.#session?.destroy();
  }

  async #overHttp1(path: string, json: string): Promise<string> {
    const headers = { 'x-vault-token': this.login.token, 'content-length': json.length };
    const options = { method: 'POST', agent: this.#agent, headers, signal: AbortSignal.timeout(TIMEOUT_MS) };
    const sent = request(`${this.address}${path}`, options).on('error', () => undefined);
    const [[response]] = await Promise.all([once(sent, 'response'), this.#write(sent, json)]);
    return `${response.statusCode} ${await text(response)}`;
  }

  /** Node.js closes a session when it receives GOAWAY. */
  async #overHttp2(path: string, json: string): Promise<string> {
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed)
      this.#session = connect(this.address, this.#tls).on('error', () => undefined);
    const headers = { ':method': 'POST', ':path': path, 'x-vault-token': this.login.token };
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const stream = this.#session.request(headers, { signal }).on('error', () => undefined);
    // If the server closes the connection, the stream ends without a response and without an error.
    let status: number | string = 'no response';
    stream.once('response', (response) => {
      status = response[':status'] ?? status;
    });
    const [content] = await Promise.all([text(stream), this.#write(stream, json)]);
    if (this.habit.connection === 'new') this.#session.close();
    return `${status} ${content}`;
  }

  async #write(stream: Writable, json: string): Promise<void> {
    const size = Math.ceil(json.length / (this.habit.body === 'large' ? LARGE.pieces : 1));
    for (let offset = 0; offset < json.length; offset += size) {
      if (offset > 0) await delay(LARGE.pauseMs);
      stream.write(json.slice(offset, offset + size));
    }
    stream.end();
  }
}
