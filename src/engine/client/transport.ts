import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type * as z from 'zod';
import { httpRequest } from '../../lib/http.js';
import { tryParseJson } from '../../lib/json.js';
import { promptly } from '../../lib/wait-until.js';
import { QuorateError } from '../../protocol/index.js';
import { type EngineAnswer, errorsOf } from './answer.js';
import { agentOf, CLOSED, Connections, type EngineWire, NOT_CONNECTED, plainAgentOf } from './connections.js';
import { EngineError, EngineUnreachable, type UnreachableKind } from './errors.js';
import { isLimited, LIMITED_PAUSES_MS, limited } from './limited.js';
import type { CallOptions, EngineClientOptions } from './options.js';

type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';

/** One request. `path` is below `v1/` and already encoded. */
export interface EngineRequest {
  readonly method: Method;
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  /** Sent as JSON; no body is sent if undefined. */
  readonly body?: unknown;
  /** Has the engine keep the answer for this time, for example `10s`, and return a token for it. */
  readonly wrapFor?: string;
  /** Has a standby refuse the request, instead of forwarding it to the active node. */
  readonly noForwarding?: boolean;
}

/** Sends requests to one engine address, whatever the endpoint. Redirects are reported, never followed. */
export class Transport {
  private constructor(
    readonly address: string,
    private readonly connections: EngineWire,
    readonly token: () => string | undefined,
    private readonly deadlineMs: number,
    private readonly way: Pick<EngineClientOptions, 'tls' | 'dial'>,
    private readonly namespace = '',
  ) {}

  static open(options: EngineClientOptions): Transport {
    const url = new URL(options.address);
    if (url.protocol !== 'https:' && !(options.allowHttp && url.protocol === 'http:')) {
      throw new Error(`Engines are only accessed over TLS: expected https://host:port, received ${options.address}`);
    }
    const tls = options.tls ?? {};
    const connections = new Connections(url.origin, tls, options.dial, options.slowness);
    return new Transport(
      url.origin,
      connections,
      options.token ?? (() => undefined),
      options.deadlineMs ?? 10_000 * (options.slowness ?? 1),
      options,
    );
  }

  /** Sends requests through a relay instead of the engine's port, without a token. Streams are not supported. */
  static over(wire: EngineWire, address: string, deadlineMs = 10_000): Transport {
    return new Transport(address, wire, () => undefined, deadlineMs, {});
  }

  /** Uses the same connections with another token. */
  withToken(token: () => string | undefined): Transport {
    return new Transport(this.address, this.connections, token, this.deadlineMs, this.way, this.namespace);
  }

  /** Uses the same connections for another namespace. */
  inNamespace(path: string): Transport {
    return new Transport(this.address, this.connections, this.token, this.deadlineMs, this.way, path);
  }

  /** Ends every connection at once. Running calls fail as unreachable. */
  async close(): Promise<void> {
    this.connections.close();
  }

  /** Returns the parsed answer. @throws EngineError on any status but 2xx, EngineUnreachable without an answer. */
  async json<T>(request: EngineRequest, schema: z.ZodType<T>, options?: CallOptions): Promise<T> {
    return this.parse(request, await this.accepted(request, options), schema);
  }

  /** For calls whose answer does not matter. @throws as {@link json} */
  async send(request: EngineRequest, options?: CallOptions): Promise<void> {
    await this.accepted(request, options);
  }

  /** Returns the body of a 2xx answer as text. @throws as {@link json} */
  async text(request: EngineRequest, options?: CallOptions): Promise<string> {
    return (await this.accepted(request, options)).text;
  }

  /** Returns every answer, also a refusal. @throws EngineUnreachable without an answer. */
  async answer(request: EngineRequest, options?: CallOptions): Promise<EngineAnswer> {
    return this.exchange(request, request.body === undefined ? null : JSON.stringify(request.body), options);
  }

  /** Like {@link send}, with a stream as body. It is never retried, because the stream can be read only once. */
  async upload(request: EngineRequest, body: Readable, options?: CallOptions): Promise<void> {
    this.accept(request, await this.exchange(request, body, options));
  }

  /** Returns the body of a 200 answer as a stream. Deadline and signal apply until its end, and make reading fail. */
  async download(request: EngineRequest, options?: CallOptions): Promise<Readable> {
    const deadline = this.deadline(options);
    try {
      options?.signal?.throwIfAborted();
      const url = `${this.address}${pathOf(request)}`;
      const { tls = {}, dial } = this.way;
      // A separate connection, so that a slow reader delays no other request.
      const agent = url.startsWith('https:') ? agentOf(tls, dial, {}) : plainAgentOf(dial);
      const response = await httpRequest({ url, headers: this.headers(), agent, signal: deadline.signal });
      const { statusCode: status = 0 } = response;
      if (status === 200) return response.once('close', () => deadline[Symbol.dispose]());
      const answer = { status, text: await text(response) };
      throw isLimited(answer) ? limited(this.address, answer) : this.refusal(request, answer);
    } catch (error) {
      deadline[Symbol.dispose]();
      throw this.failure(request, error, options, deadline);
    }
  }

  /** Parses the body of an accepted answer. @throws EngineError when it is not what the endpoint documents. */
  parse<T>(request: EngineRequest, answer: EngineAnswer, schema: z.ZodType<T>): T {
    const parsed = schema.safeParse(tryParseJson(answer.text));
    if (parsed.success) return parsed.data;
    const issues = parsed.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`);
    throw new EngineError(request.method, request.path, answer.status, [`unexpected answer: ${issues.join(', ')}`]);
  }

  /** Converts a refusal into an error. */
  refusal(request: EngineRequest, answer: EngineAnswer): EngineError {
    const errors = errorsOf(answer.text).map((error) => redact(error, this.token(), request.body));
    return new EngineError(request.method, request.path, answer.status, errors, answer.location);
  }

  private async accepted(request: EngineRequest, options: CallOptions | undefined): Promise<EngineAnswer> {
    for (const pause of LIMITED_PAUSES_MS) {
      const answer = await this.answer(request, options);
      if (!isLimited(answer)) return this.accept(request, answer);
      await delay(pause, undefined, { signal: options?.signal }).catch(() => options?.signal?.throwIfAborted());
    }
    return this.accept(request, await this.answer(request, options));
  }

  private accept(request: EngineRequest, answer: EngineAnswer): EngineAnswer {
    if (answer.status >= 200 && answer.status < 300) return answer;
    if (isLimited(answer)) throw limited(this.address, answer);
    throw this.refusal(request, answer);
  }

  private async exchange(
    request: EngineRequest,
    body: string | Readable | null,
    options: CallOptions | undefined,
  ): Promise<EngineAnswer> {
    const deadline = this.deadline(options);
    try {
      return await this.request(request, body, options, deadline);
    } catch (error) {
      throw this.failure(request, error, options, deadline);
    } finally {
      deadline[Symbol.dispose]();
    }
  }

  private deadline(options: CallOptions | undefined): Deadline {
    return new Deadline(options?.deadlineMs ?? this.deadlineMs, options?.signal);
  }

  private async request(
    request: EngineRequest,
    body: string | Readable | null,
    options: CallOptions | undefined,
    deadline: Deadline,
  ): Promise<EngineAnswer> {
    options?.signal?.throwIfAborted();
    const { signal } = deadline;
    const type = request.method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
    const headers = {
      ...this.headers(),
      ...(typeof body === 'string' && { 'content-type': type }),
      ...(request.wrapFor !== undefined && { 'x-vault-wrap-ttl': request.wrapFor }),
      ...(request.noForwarding && { 'x-vault-no-request-forwarding': 'true' }),
    };
    return await promptly(signal, () =>
      this.connections.send({ method: request.method, path: pathOf(request), headers, body, signal }),
    );
  }

  private headers(): Record<string, string> {
    const token = this.token();
    return {
      'x-vault-request': 'true',
      ...(token !== undefined && { 'x-vault-token': token }),
      ...(this.namespace !== '' && { 'x-vault-namespace': this.namespace }),
    };
  }

  private failure(
    request: EngineRequest,
    error: unknown,
    options: CallOptions | undefined,
    deadline: Deadline,
  ): unknown {
    if (error instanceof EngineError || error instanceof QuorateError) return error;
    if (options?.signal?.aborted && !deadline.expired) return options.signal.reason;
    return unreachable(this.address, request.method, request.path, deadline.expired ? deadline.signal.reason : error);
  }
}

function pathOf({ path, query }: EngineRequest): string {
  return `/v1/${path}${query === undefined ? '' : `?${new URLSearchParams(query)}`}`;
}

/**
 * A signal that fires at a deadline or with the caller's signal. Disposing of it removes its listener from the latter.
 */
class Deadline implements Disposable {
  readonly #controller = new AbortController();
  readonly #timer: NodeJS.Timeout;
  readonly #caller: AbortSignal | undefined;
  /** True if the deadline ended the call, not the caller. */
  expired = false;

  constructor(
    readonly milliseconds: number,
    caller: AbortSignal | undefined,
  ) {
    this.#caller = caller;
    this.#timer = setTimeout(() => {
      this.expired = true;
      this.#controller.abort(Object.assign(new Error(`no answer within ${milliseconds} ms`), { code: 'ETIMEDOUT' }));
    }, milliseconds);
    if (caller?.aborted) this.#forward();
    else caller?.addEventListener('abort', this.#forward, { once: true });
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
    this.#caller?.removeEventListener('abort', this.#forward);
  }

  // Not AbortSignal.any(): its signals would stay in memory as long as the caller's signal, which may live long.
  readonly #forward = (): void => this.#controller.abort(this.#caller?.reason);
}

/**
 * Shorter strings are kept: they are ids, names and durations, which explain an error. Shares and tokens are longer.
 */
const SHORTEST_SECRET = 16;

/** Removes the token and every long string of the request from an engine's message, which may repeat them. */
function redact(text: string, token: string | undefined, body: unknown): string {
  let clean = text;
  for (const secret of [token, ...strings(body)]) {
    if (secret !== undefined && secret.length >= SHORTEST_SECRET) clean = clean.replaceAll(secret, '[redacted]');
  }
  return clean;
}

function strings(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  if (Array.isArray(value)) return value.flatMap(strings);
  if (typeof value === 'object' && value !== null) return Object.values(value).flatMap(strings);
  return [];
}

/** Converts any error of the HTTP library into one that says whether the request may have been carried out. */
function unreachable(address: string, method: string, path: string, error: unknown): EngineUnreachable {
  const [kind, maybeDelivered] = kindOf(error);
  const code = codeOf(error);
  const detail = error instanceof Error ? error.message || code : String(error);
  return new EngineUnreachable(address, method, path, kind, maybeDelivered, detail || kind, { cause: error });
}

function kindOf(error: unknown): readonly [UnreachableKind, boolean] {
  const code = codeOf(error);
  if (code === 'ECONNREFUSED') return ['refused', false];
  if (['EHOSTUNREACH', 'ENETUNREACH', 'EADDRNOTAVAIL', 'ENOTFOUND', 'EAI_AGAIN'].includes(code)) {
    return ['no-route', false];
  }
  if (code === NOT_CONNECTED) return ['timeout', false];
  if (code === 'ETIMEDOUT') return ['timeout', true];
  if (code === CLOSED) return ['closed', false];
  if (TLS_CODES.test(code)) return ['tls', false];
  if (['ECONNRESET', 'EPIPE'].includes(code)) return ['reset', true];
  return ['other', true];
}

const TLS_CODES = /^(ERR_TLS|ERR_SSL|CERT_|DEPTH_ZERO|UNABLE_TO|SELF_SIGNED|HOSTNAME_MISMATCH|INVALID_CA|EPROTO)/;

function codeOf(error: unknown): string {
  if (typeof error !== 'object' || error === null) return '';
  if ('code' in error && typeof error.code === 'string') return error.code;
  return 'cause' in error ? codeOf(error.cause) : '';
}
