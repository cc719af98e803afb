import type { Duplex } from 'node:stream';
import { httpText } from '../lib/index.js';
import { reasonOf } from '../schema/index.js';

/** One call to an agent. `body` is sent as JSON; `timeoutMs` bounds the whole exchange. */
export interface AgentRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: unknown;
  /** @default 5000 */
  readonly timeoutMs?: number;
  readonly signal?: AbortSignal | undefined;
}

/** What came back: the HTTP status and the parsed JSON (undefined for an empty body). */
export interface AgentReply {
  readonly status: number;
  readonly body: unknown;
}

/**
 * A way to one machine's agent: its unix socket on this host, or the same socket forwarded over SSH.
 * Rejects with `AgentUnreachable` when no complete answer arrives; an HTTP error is a reply, not a rejection.
 */
export interface AgentChannel {
  request(request: AgentRequest): Promise<AgentReply>;
  /** A connection that the agent relays to this target of a CONNECT request. Only on channels over SSH. */
  relay?(target: string): Promise<Duplex>;
}

/** No complete answer from the agent. Unknown is not down: the machine may be fine (law 9). */
export class AgentUnreachable extends Error {
  override readonly name = 'AgentUnreachable';
}

export const DEFAULT_TIMEOUT_MS = 5_000;

/** What a request is sent over: a unix socket of this host, or a stream to a socket of another host. */
type Way =
  | { readonly socketPath: string }
  | { readonly createConnection: () => Duplex; readonly headers?: Readonly<Record<string, string>> };

/** Fires when the caller gives up or the request's time is over. */
export function deadlineOf({ timeoutMs, signal }: AgentRequest): AbortSignal {
  const timeout = AbortSignal.timeout(timeoutMs ?? DEFAULT_TIMEOUT_MS);
  return signal ? AbortSignal.any([signal, timeout]) : timeout;
}

/** One HTTP request and its whole answer. */
async function exchange(way: Way, { method, path, body }: AgentRequest, signal: AbortSignal): Promise<AgentReply> {
  const json = body !== undefined && { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } };
  // Node calls `createConnection` only if the option `agent` is not set at all.
  const { status, text } = await httpText({
    ...way,
    ...('socketPath' in way && { agent: false }),
    method,
    path,
    ...json,
    signal,
  });
  return { status, body: text === '' ? undefined : JSON.parse(text) };
}

/** Sends one request over this stream, and destroys it afterwards. */
export function exchangeOver(stream: Duplex, request: AgentRequest, signal: AbortSignal): Promise<AgentReply> {
  return exchange({ createConnection: () => stream }, request, signal).finally(() => stream.destroy());
}

/** Sends one request without a body over this stream, which stays open for the next. */
export function exchangeKeeping(stream: Duplex, request: AgentRequest, signal: AbortSignal): Promise<AgentReply> {
  return exchange({ createConnection: () => stream, headers: { connection: 'keep-alive' } }, request, signal);
}

/** The agent's unix socket on this host. */
export function unixChannel(socketPath: string): AgentChannel {
  return {
    request: (request) =>
      exchange({ socketPath }, request, deadlineOf(request)).catch((error: unknown) => {
        request.signal?.throwIfAborted();
        throw new AgentUnreachable(`the agent behind ${socketPath} did not answer: ${reasonOf(error)}`, {
          cause: error,
        });
      }),
  };
}
