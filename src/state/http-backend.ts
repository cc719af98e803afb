// Serves a shared state to Terraform's `http` backend: https://developer.hashicorp.com/terraform/language/backend/http
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { hexSha256, Serializer } from '../lib/index.js';
import { hasCode, QuorateError, reasonOf, sizeIn } from '../schema/index.js';
import type { SharedState } from './terraform-state.js';

const LARGEST_BYTES = 16 * 1024 ** 2;
const USER = 'quorate';
/** Terraform repeats a request after 1, 2, 4 and 8 s. */
const RETRIES = 4;

/** A running backend. */
export interface HttpBackend {
  /** Environment variables with which Terraform uses it. It records none of them in a plan or in `.terraform`. */
  readonly variables: Readonly<Record<string, string>>;
  /** Stops it, and releases the lock. Returns why the last request failed, unless its repetition succeeded. */
  close(): Promise<unknown>;
}

interface Reply {
  readonly status: number;
  readonly body?: Uint8Array | string;
}

/** Listens on a free port of 127.0.0.1. Other users of the computer do not know its random password. */
export async function serveState(state: SharedState): Promise<HttpBackend> {
  const password = randomBytes(24).toString('hex');
  const expected = hexSha256(`Basic ${Buffer.from(`${USER}:${password}`).toString('base64')}`);
  const turns = new Serializer();
  const failures = new Map<string | undefined, unknown>();
  const reply = async (request: IncomingMessage): Promise<Reply> => {
    const given = hexSha256(request.headers.authorization ?? '');
    if (!timingSafeEqual(Buffer.from(given), Buffer.from(expected))) return { status: 401 };
    try {
      const body = await bodyOf(request);
      const answered = await turns.run(() => answer(state, request.method, body));
      failures.delete(request.method);
      return answered;
    } catch (error) {
      failures.set(request.method, error);
      if (hasCode(error, 'QRT-LOCKED'))
        return { status: 423, body: JSON.stringify({ ID: 'quorate', Info: reasonOf(error) }) };
      // Terraform repeats a request after a status of 500 or more. Only a write is worth the wait.
      return { status: request.method === 'POST' && !hasCode(error, 'QRT-STATE-SIZE') ? 503 : 424 };
    }
  };
  const server = createServer(async (request, response) => {
    const { status, body } = await reply(request);
    response.writeHead(status).end(body);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  return {
    variables: {
      TF_HTTP_ADDRESS: address,
      TF_HTTP_LOCK_ADDRESS: address,
      TF_HTTP_UNLOCK_ADDRESS: address,
      TF_HTTP_UPDATE_METHOD: 'POST',
      TF_HTTP_LOCK_METHOD: 'LOCK',
      TF_HTTP_UNLOCK_METHOD: 'UNLOCK',
      TF_HTTP_USERNAME: USER,
      TF_HTTP_PASSWORD: password,
      TF_HTTP_RETRY_MAX: String(RETRIES),
    },
    close: async () => {
      server.close().closeAllConnections();
      await turns.run(() => state.unlock());
      return [...failures.values()].at(-1);
    },
  };
}

async function answer(state: SharedState, method: string | undefined, body: Buffer): Promise<Reply> {
  if (method === 'GET') {
    const found = await state.read();
    return found ? { status: 200, body: found } : { status: 404 };
  }
  if (method === 'POST') await state.write(body);
  else if (method === 'LOCK') await state.lock(purposeOf(body));
  else if (method === 'UNLOCK') await state.unlock();
  else return { status: 405 };
  return { status: 200 };
}

/** Terraform's lock information has `OperationTypePlan`, `OperationTypeApply`, or the name of a command. */
function purposeOf(info: Buffer): string {
  const operation = /"Operation":"(?:OperationType)?([\w-]{1,30})"/.exec(info.toString())?.[1];
  return operation ? `terraform-${operation.toLowerCase()}` : 'terraform';
}

async function bodyOf(request: IncomingMessage): Promise<Buffer> {
  const parts: Buffer[] = [];
  let size = 0;
  for await (const part of request as AsyncIterable<Buffer>) {
    size += part.length;
    if (size <= LARGEST_BYTES) parts.push(part);
  }
  assertStateSize(size);
  return Buffer.concat(parts);
}

/** @throws QuorateError `QRT-STATE-SIZE` */
export function assertStateSize(bytes: number): void {
  if (bytes <= LARGEST_BYTES) return;
  throw new QuorateError(
    'QRT-STATE-SIZE',
    `the Terraform state has ${bytes} bytes, and the limit for a shared one is ${sizeIn(LARGEST_BYTES, 'MiB')}`,
    "Give the stack one of Terraform's remote backends. Terraform keeps a state that it could not save as errored.tfstate.",
  );
}
