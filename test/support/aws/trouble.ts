import {
  createServer,
  request as forward,
  type IncomingHttpHeaders,
  type IncomingMessage,
  type Server,
} from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** A request to a server. */
export interface Question {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

export interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer | string;
}

/** The answer of storage that is overloaded. */
export const SLOW_DOWN: Answer = {
  status: 503,
  headers: { 'content-type': 'application/xml' },
  body: '<Error><Code>SlowDown</Code></Error>',
};

/** An error answer of KMS and other services that use JSON. */
export function refusal(name: string, message = name): Answer {
  const headers = { 'content-type': 'application/x-amz-json-1.1', 'x-amzn-errortype': name };
  return { status: 400, headers, body: JSON.stringify({ __type: name, message }) };
}

/** Passes a request on, or answers it in another way. */
export type Handler = (question: Question, pass: (question: Question) => Promise<Answer>) => Promise<Answer | 'cut'>;

/**
 * A proxy in front of a server. It passes requests on, and can also refuse them, cut them off, or delay the answers.
 */
export class Trouble {
  readonly #server: Server;
  /** `well` passes requests on, `unreachable` cuts them off, and an answer is given to every request. */
  mode: 'well' | 'unreachable' | Answer = 'well';
  /** Milliseconds to wait before every answer. */
  delay = 0;
  /** Number of requests; a test may set it back to 0. */
  requests = 0;

  constructor(
    private readonly target: string,
    handler: Handler = async (question, pass) => await pass(question),
  ) {
    this.#server = createServer(async (request, response) => {
      this.requests += 1;
      const question = await readQuestion(request);
      if (this.delay > 0) await new Promise((done) => setTimeout(done, this.delay));
      const answer = await this.#answerTo(question, handler).catch(() => 'cut' as const);
      if (answer === 'cut') request.socket.destroy();
      else response.writeHead(answer.status, answer.headers).end(answer.body);
    });
  }

  async #answerTo(question: Question, handler: Handler): Promise<Answer | 'cut'> {
    if (this.mode === 'unreachable') return 'cut';
    if (this.mode !== 'well') return this.mode;
    return await handler(question, (passed) => this.#pass(passed));
  }

  async #pass({ method, path, headers, body }: Question): Promise<Answer> {
    return await new Promise((resolve, reject) => {
      const { 'transfer-encoding': _, ...rest } = headers;
      const sent = { method, headers: { ...rest, ...(body.length > 0 && { 'content-length': String(body.length) }) } };
      const passed = forward(new URL(path, this.target), sent, async (answer) => {
        const { 'transfer-encoding': __, ...kept } = answer.headers;
        resolve({ status: answer.statusCode ?? 502, headers: kept, body: await buffer(answer) });
      });
      passed.once('error', reject).end(body);
    });
  }

  /** @param where by default a free port of the loopback network */
  async listen(where = { port: 0, host: '127.0.0.1' }): Promise<string> {
    await new Promise<void>((done) => this.#server.listen(where, done));
    return `http://${where.host}:${(this.#server.address() as AddressInfo).port}`;
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise<void>((done) => this.#server.close(() => done()));
  }
}

async function readQuestion(request: IncomingMessage): Promise<Question> {
  const { method = 'GET', headers, url = '/' } = request;
  return { method, path: url, headers, body: await buffer(request) };
}
