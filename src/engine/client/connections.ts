import { Agent as PlainAgent, request as plainRequest } from 'node:http';
import { Agent, type AgentOptions, request } from 'node:https';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type ConnectionOptions, connect, createSecureContext, type SecureContext } from 'node:tls';
import type { EngineAnswer } from './answer.js';
import type { Dial, EngineTls } from './options.js';

/** Time limit for a new connection, with its TLS handshake. Milliseconds. */
const CONNECT_MS = 5_000;
/** Idle milliseconds after which a connection is not used again. Engines close idle connections later than that. */
const IDLE_MS = 4_000;

/** Error codes of this client, beside those of the system and of TLS. */
export const NOT_CONNECTED = 'CLIENT_NOT_CONNECTED';
export const CLOSED = 'CLIENT_CLOSED';

/** One HTTP request. */
interface WireRequest {
  readonly method: string;
  /** Encoded path, including the query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Readable | null;
  /** Ends the request. If the answer is being read, reading fails. */
  readonly signal: AbortSignal;
}

/** Carries requests to an engine: directly to its port, or through a relay. */
export interface EngineWire {
  /** Sends the request and reads the whole answer. A redirect is returned as an answer. */
  send(request: WireRequest): Promise<EngineAnswer>;
  /** Closes the connections. Running requests fail. */
  close(): void;
}

/**
 * Connections to one engine, reused between requests. Uses Node's own HTTPS client, which an agent has loaded anyway
 * for its servers. With undici, whose parser is a WebAssembly module, an agent needed 11 MB more memory.
 */
export class Connections implements EngineWire {
  readonly #agent: PlainAgent;
  readonly #isPlain: boolean;
  readonly #connectMs: number;
  #closed = false;

  constructor(
    private readonly origin: string,
    tls: EngineTls,
    dial?: Dial,
    slowness = 1,
  ) {
    this.#connectMs = CONNECT_MS * slowness;
    this.#isPlain = origin.startsWith('http:');
    this.#agent = this.#isPlain
      ? new PlainAgent()
      : agentOf(tls, dial, {
          keepAlive: true,
          timeout: IDLE_MS,
          // A resumed TLS session would hide that a restarted listener now trusts other client certificates.
          maxCachedSessions: 0,
        });
  }

  send({ method, path, headers, body, signal }: WireRequest): Promise<EngineAnswer> {
    if (this.#closed) return Promise.reject(failure(CLOSED, 'the client was closed'));
    return new Promise((resolve, reject) => {
      // For a DELETE, Node does not set the length of the body, and the engine would then ignore the body.
      const length = typeof body === 'string' ? { 'content-length': Buffer.byteLength(body) } : {};
      const sent = (this.#isPlain ? plainRequest : request)(`${this.origin}${path}`, {
        method,
        headers: { ...headers, ...length },
        agent: this.#agent,
      });
      const end = () => void sent.destroy(signal.reason);
      signal.addEventListener('abort', end, { once: true });
      sent
        .once('socket', (socket) => {
          if (sent.reusedSocket) return;
          const late = () => sent.destroy(failure(NOT_CONNECTED, `no connection within ${this.#connectMs} ms`));
          const timer = setTimeout(late, this.#connectMs);
          socket
            .once(this.#isPlain ? 'connect' : 'secureConnect', () => clearTimeout(timer))
            .once('close', () => clearTimeout(timer));
        })
        .once('response', (response) => {
          const { statusCode: status = 0, headers } = response;
          const { location = null } = headers;
          text(response).then((answer) => resolve({ status, text: answer, location }), reject);
        })
        // Not `once`: while a stream is being sent, the engine may refuse it and the connection may end as well.
        .on('error', reject)
        .once('close', () => {
          signal.removeEventListener('abort', end);
          if (typeof body === 'object') body?.destroy();
        });
      if (typeof body === 'string' || body === null) sent.end(body ?? undefined);
      else body.on('error', (error) => sent.destroy(error)).pipe(sent);
    });
  }

  /** Ends every connection at once. Running requests fail. */
  close(): void {
    this.#closed = true;
    this.#agent.destroy();
  }
}

function failure(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

/** Node's agent for these connections. They go directly to the address, or through `dial`. */
export function agentOf(tls: EngineTls, dial: Dial | undefined, options: AgentOptions): Agent {
  const { servername } = tls;
  const agent = new Agent({ ...(servername !== undefined && { servername }), ...options });
  agent.createConnection = (given, tell) => {
    const secured = () => ({ ...(given as ConnectionOptions), secureContext: contextOf(tls) });
    if (dial === undefined) return connect(secured());
    // The code that waits for the connection also handles errors of its TLS handshake.
    dial().then(
      (socket) => tell?.(null, connect({ ...secured(), socket })),
      (error: Error) => tell?.(error, undefined as never),
    );
    return undefined;
  };
  return agent;
}

/** OpenSSL needs longer to read a key and certificates than for a handshake. A command has a few identities. */
const KEPT_CONTEXTS = 8;
const contexts = new Map<string, SecureContext>();

function contextOf({ ca, cert, key }: EngineTls): SecureContext {
  const name = JSON.stringify([ca, cert, key]);
  const context =
    contexts.get(name) ??
    createSecureContext({
      // Trusts the given CA itself, even if it is not a root and the CA above it is not trusted here.
      ...(ca !== undefined && { ca: typeof ca === 'string' ? ca : [...ca], allowPartialTrustChain: true }),
      ...(cert !== undefined && { cert }),
      ...(key !== undefined && { key }),
    });
  contexts.delete(name);
  contexts.set(name, context);
  for (const old of [...contexts.keys()].slice(0, -KEPT_CONTEXTS)) contexts.delete(old);
  return context;
}
