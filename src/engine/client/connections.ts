import { type ClientRequest, Agent as PlainAgent } from 'node:http';
import { Agent, type AgentOptions } from 'node:https';
import { Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { Duplex } from 'node:stream';
import { type ConnectionOptions, connect, createSecureContext, type SecureContext } from 'node:tls';
import { httpText, stillConnecting } from '../../lib/http.js';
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

/** Connections to one engine, reused between requests. */
export class Connections implements EngineWire {
  readonly #agent: PlainAgent;
  readonly #isPlain: boolean;
  readonly #connectMs: number;
  #closed = false;
  #session: Buffer | undefined;
  /** When the engine last closed a connection that this client would have kept. */
  #dismissedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly origin: string,
    tls: EngineTls,
    dial?: Dial,
    slowness = 1,
  ) {
    this.#connectMs = CONNECT_MS * slowness;
    this.#isPlain = origin.startsWith('http:');
    this.#agent = this.#isPlain
      ? plainAgentOf(dial, { keepAlive: dial !== undefined })
      : agentOf(tls, dial, { keepAlive: true, timeout: IDLE_MS }, () => this.#resumable);
  }

  async send({ path, ...request }: WireRequest): Promise<EngineAnswer> {
    if (this.#closed) throw failure(CLOSED, 'the client was closed');
    const onRequest = (sent: ClientRequest) =>
      sent.once('socket', (socket) => {
        if (sent.reusedSocket || (this.#isPlain && !socket.connecting)) return;
        socket.on('session', (session: Buffer) => (this.#session = session));
        const late = () => sent.destroy(failure(NOT_CONNECTED, `no connection within ${this.#connectMs} ms`));
        const timer = setTimeout(late, this.#connectMs);
        for (const event of [this.#isPlain ? 'connect' : 'secureConnect', 'close'])
          socket.once(event, () => clearTimeout(timer));
      });
    const { status, text, headers } = await httpText({
      ...request,
      url: `${this.origin}${path}`,
      agent: this.#agent,
      onRequest,
    });
    if (headers.connection === 'close') this.#dismissedAt = performance.now();
    return { status, text, location: headers.location ?? null };
  }

  /**
   * An engine that is about to leave closes every connection. A resumed TLS session stands in for a kept connection, and
   * for no longer: it skips the listener's check of our certificate.
   */
  get #resumable(): Buffer | undefined {
    return performance.now() - this.#dismissedAt < IDLE_MS ? this.#session : undefined;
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

/** Like {@link agentOf}, without TLS. */
export function plainAgentOf(dial: Dial | undefined, options: AgentOptions = {}): PlainAgent {
  const agent = new PlainAgent(options);
  if (dial === undefined) return agent;
  // An agent calls these on a connection that it keeps.
  const ofSocket = Object.fromEntries(
    ['setKeepAlive', 'setTimeout', 'ref', 'unref'].map((name) => [name, () => undefined]),
  );
  agent.createConnection = (_, tell) =>
    void dial().then(
      (stream) => tell?.(null, stream instanceof Socket ? stream : Object.assign(stream, ofSocket)),
      (error: Error) => tell?.(error, undefined as never),
    );
  return agent;
}

/**
 * Node's agent for these connections. They go directly to the address, or through `dial`.
 *
 * @param session the TLS session to resume. @default none
 */
export function agentOf(
  tls: EngineTls,
  dial: Dial | undefined,
  options: AgentOptions,
  session?: () => Buffer | undefined,
): Agent {
  const { servername } = tls;
  const agent = new Agent({ ...(servername !== undefined && { servername }), ...options });
  agent.createConnection = (given, tell) => {
    const secured = () => ({ ...(given as ConnectionOptions), secureContext: contextOf(tls), session: session?.() });
    if (dial === undefined) return connect(secured());
    // The code that waits for the connection also handles errors of its TLS handshake.
    dial().then(
      (socket) => tell?.(null, connect({ ...secured(), socket: stillConnecting(openUntilRead(socket)) })),
      (error: Error) => tell?.(error, undefined as never),
    );
    return undefined;
  };
  return agent;
}

/**
 * Node destroys a TLS connection as soon as the stream below it closes, with whatever was not read yet. A tunnel's stream
 * closes right after the last byte of an answer. This one only ends then, and closes when the TLS connection does.
 */
function openUntilRead(stream: Duplex): Duplex {
  if (stream instanceof Socket) return stream;
  const kept = new Duplex({
    autoDestroy: false,
    // TLS inherits this. A half-open connection would stay in the pool, and its next request would get no answer.
    allowHalfOpen: false,
    read: () => void stream.resume(),
    write: (part, _, done) => (stream.writable ? void stream.write(part, done) : done()),
    final: (done) => {
      stream.end();
      done();
    },
    destroy: (error, done) => {
      stream.destroy();
      done(error);
    },
  });
  stream.on('data', (part) => kept.push(part) || stream.pause()).on('error', (error) => kept.destroy(error));
  stream.once('end', () => kept.push(null)).once('close', () => kept.push(null));
  return kept;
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
