import type { IncomingMessage } from 'node:http';
import type { Agent } from 'node:https';
import type { Readable } from 'node:stream';
import { json, text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { httpRequest } from './http.js';
import { tryParseJson } from './json.js';
import { proxyAgent } from './proxy-agent.js';
import { addedCas } from './trusted-cas.js';

/** How long a connection may go without a byte in either direction. */
const SILENCE_MS = 60_000;
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 30_000;
const THROTTLED_ATTEMPTS = 7;
/** Statuses after which Azure's and Google's manuals say to ask again. 410 is that of a metadata service being updated. */
const PASSING = [408, 410, 500, 502, 503, 504];

/** A request to a service of a cloud. */
export interface WebRequest {
  /** @default 'GET' */
  readonly method?: string;
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** A stream is made again for each attempt, and needs the header `content-length`. */
  readonly body?: string | Uint8Array | (() => Readable) | undefined;
  /**
   * How often it is sent if no answer comes or the service fails. A throttled request had no effect, and is always repeated.
   * @default 3
   */
  readonly attempts?: number;
  /** Limit of all attempts and of reading the answer. @default none but that of silence */
  readonly deadlineMs?: number;
}

/** An answer that is no success. Its message has no query, which may hold a signature. */
export class WebRefusal extends Error {
  override readonly name = 'WebRefusal';

  constructor(
    readonly status: number,
    /** The service's own, for example `BlobNotFound` or `PERMISSION_DENIED`; empty without one. */
    readonly code: string,
    /** The service's words. */
    readonly said: string,
    asked: string,
  ) {
    super(`${asked} answered ${[status, code].join(' ').trim()}${said && `: ${said}`}`);
  }
}

/** Whether the service has answered with one of these statuses. */
export function isRefusal(error: unknown, ...statuses: readonly number[]): error is WebRefusal {
  return error instanceof WebRefusal && statuses.includes(error.status);
}

/** For `catch`: null in place of an answer with one of these statuses. Every other error is thrown again. */
export function nullOn(...statuses: readonly number[]): (error: unknown) => null {
  return (error) => {
    if (isRefusal(error, ...statuses)) return null;
    throw error;
  };
}

/**
 * Sends a request, through the proxy in `HTTPS_PROXY`. The caller has to read the answer to its end.
 *
 * @throws WebRefusal unless the status is 2xx
 */
export async function webRequest(request: WebRequest): Promise<IncomingMessage> {
  const { method = 'GET', attempts = 3, deadlineMs } = request;
  const url = new URL(request.url);
  const signal = deadlineMs === undefined ? undefined : AbortSignal.timeout(deadlineMs);
  for (let attempt = 1; ; attempt++) {
    let retryAfter: string | undefined;
    try {
      const answer = await send(url, request, signal);
      if ((answer.statusCode ?? 0) < 300) return answer;
      retryAfter = answer.headers['retry-after'];
      throw await refusalIn(answer, `${method} ${url.host}${url.pathname}`);
    } catch (error) {
      if (signal?.aborted) throw new Error(`${url.host} gave no answer within ${deadlineMs} ms`, { cause: error });
      const isThrottled = isRefusal(error, 429) || (isRefusal(error, 503) && error.code === 'ServerBusy');
      const mayPass = !(error instanceof WebRefusal) || PASSING.includes(error.status);
      if (attempt >= (isThrottled ? THROTTLED_ATTEMPTS : mayPass ? attempts : 0)) throw error;
    }
    await sleep(backOffMs(attempt, retryAfter), undefined, { signal }).catch(() => undefined);
  }
}

/** The pause after a failed attempt (the first is 1): the seconds in `Retry-After`, or else exponential with jitter. */
export function backOffMs(attempt: number, retryAfter: string | undefined): number {
  const exponential = FIRST_PAUSE_MS * 2 ** (attempt - 1) * (1 + Math.random() / 2);
  return Math.min(Number(retryAfter) * 1_000 || exponential, LONGEST_PAUSE_MS);
}

/** Sends `content` as JSON, and returns the JSON of the answer. */
export async function webJson({ content, ...request }: WebRequest & { readonly content?: unknown }): Promise<unknown> {
  const headers = { 'content-type': 'application/json', ...request.headers };
  return await json(
    await webRequest({ ...request, headers, ...(content !== undefined && { body: JSON.stringify(content) }) }),
  );
}

function send(url: URL, { method = 'GET', headers, body }: WebRequest, signal?: AbortSignal): Promise<IncomingMessage> {
  return httpRequest({
    ...{ url, method, headers, signal, timeout: SILENCE_MS, silenceMs: SILENCE_MS },
    body: typeof body === 'function' ? body() : body,
    agent: url.protocol === 'https:' ? keptProxyAgent() : undefined,
  });
}

let kept: { readonly of: string; readonly agent: Agent | undefined } | undefined;

/** A node learns its proxy and CAs after it has started. */
function keptProxyAgent(): Agent | undefined {
  const variables = ['https_proxy', 'HTTPS_PROXY', 'no_proxy', 'NO_PROXY'].map((name) => process.env[name]);
  const of = [...variables, addedCas()].join(' ');
  if (kept?.of !== of) kept = { of, agent: proxyAgent() };
  return kept.agent;
}

/** Understands the errors of both clouds' JSON interfaces, of OAuth, and of Blob Storage. */
async function refusalIn(answer: IncomingMessage, asked: string): Promise<WebRefusal> {
  const body = await text(answer);
  const { error, error_description: description } = (tryParseJson(body) ?? {}) as Failure;
  const [code, said] =
    typeof error === 'object' && error !== null
      ? [error.status ?? (typeof error.code === 'string' ? error.code : ''), error.message]
      : [error ?? answer.headers['x-ms-error-code'], description ?? /<Message>([^<]*)/.exec(body)?.[1] ?? body];
  const [firstLine = ''] = String(said ?? '')
    .trim()
    .split(/\r?\n/);
  return new WebRefusal(answer.statusCode ?? 0, String(code ?? ''), firstLine.slice(0, 500), asked);
}

interface Failure {
  readonly error?: string | { code?: string | number; status?: string; message?: string } | null;
  readonly error_description?: string;
}
