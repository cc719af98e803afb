import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline, Readable } from 'node:stream';
import { ZodError } from 'zod';
import { readAtMost } from '../../lib/read-at-most.js';
import { QuorateError, reasonOf, withDiskFix } from '../../protocol/index.js';

/**
 * One command of the API with its handler. The result is sent as JSON, unless it is a stream; undefined becomes an empty
 * 204. `gone` fires when nobody waits for the answer any more.
 */
export interface Route {
  readonly method: string;
  readonly path: string;
  readonly answer: (body: unknown, query: URLSearchParams, gone: AbortSignal) => unknown;
}

const LARGEST_BODY_BYTES = 1024 * 1024;

/** A request that is malformed or too large; `status` is the HTTP status of the answer. */
class BadRequest extends Error {
  constructor(
    readonly status: 400 | 413,
    message: string,
  ) {
    super(message);
  }
}

/** Answers a request by the first route that matches. Failures become `{ code, message, cure }`. */
export async function dispatch(
  routes: readonly Route[],
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const gone = new AbortController();
  response.once('close', () => gone.abort(new Error('the caller has hung up')));
  try {
    const url = urlOf(request);
    const route = routes.find((each) => each.method === request.method && each.path === url.pathname);
    if (!route) return send(response, 404, { message: `no verb ${request.method} ${url.pathname}` });
    const answer = await route.answer(await readBody(request), url.searchParams, gone.signal);
    if (answer instanceof Readable) pipeline(answer, response, () => undefined);
    else send(response, answer === undefined ? 204 : 200, answer);
  } catch (thrown) {
    const error = withDiskFix(thrown, "the node's");
    send(response, statusOf(error), describe(error));
  }
}

function urlOf({ url }: IncomingMessage): URL {
  try {
    return new URL(`http://agent${url ?? '/'}`);
  } catch {
    throw new BadRequest(400, 'the path of the request is invalid');
  }
}

function statusOf(error: unknown): number {
  if (error instanceof QuorateError) return 409;
  if (error instanceof ZodError) return 400;
  return error instanceof BadRequest ? error.status : 500;
}

function describe(error: unknown): { code: string; message: string; cure: string } {
  if (error instanceof QuorateError) return { code: error.code, message: error.message, cure: error.fix };
  const message = error instanceof ZodError ? `the request was not understood: ${paths(error)}` : reasonOf(error);
  return { code: 'QRT-AGENT', message, cure: "Check the agent's log with `quorate logs ENV NODE`." };
}

/** The fields that are wrong in a request, without their values, which may be secret. */
function paths(error: ZodError): string {
  return error.issues.map((issue) => `${issue.path.join('.')} (${issue.code})`).join(', ');
}

async function readBody(request: IncomingMessage): Promise<unknown> {
  // A refusal must not cut the connection, or it would never arrive.
  const chunks = request.iterator({ destroyOnReturn: false });
  const tooLarge = () => new BadRequest(413, `the request is larger than ${LARGEST_BODY_BYTES} bytes`);
  const body = await readAtMost(chunks, LARGEST_BODY_BYTES, tooLarge);
  return body.length === 0 ? undefined : parse(body.toString('utf8'));
}

/** The parser's own message is not passed on: it quotes the request, which may be secret. */
function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new BadRequest(400, 'the request is not JSON');
  }
}

function send(response: ServerResponse, status: number, body: unknown): void {
  const payload = body === undefined ? '' : JSON.stringify(body);
  response.writeHead(status, {
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(payload),
    ...(status === 413 ? { connection: 'close' } : {}),
  });
  response.end(payload);
}
