// As much of a transit server as the engine's transit seal uses: two endpoints (docs/engine-notes.md).
import { createCipheriv, createDecipheriv, createHash, randomBytes, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { json } from 'node:stream/consumers';
import * as z from 'zod';
import { reasonOf, type SealKey } from '../protocol/index.js';

/** Mount path and name of the key in the engine's stanza. */
export const TRANSIT_KEY = { mount_path: 'transit', key_name: 'peers' } as const;

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** The engine seals keys and checksums, which are far smaller. */
const LARGEST_BYTES = 64 * 1024;

const pathOf = (verb: string) => `/v1/${TRANSIT_KEY.mount_path}/${verb}/${TRANSIT_KEY.key_name}`;
const plain = z.object({ plaintext: z.base64() });
const sealed = z.object({ ciphertext: z.string() });

/**
 * A server that encrypts with the first of the keys, and decrypts with any of them. The caller lets it listen.
 *
 * @param keys asked at every request
 */
export function transitServer(token: string, keys: () => readonly SealKey[]): Server {
  return createServer(async (request, response) => {
    const send = (status: number, body: object) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    if (!isSame(String(request.headers['x-vault-token']), token)) return send(403, { errors: ['permission denied'] });
    try {
      return send(200, { data: await answer(request, keys()) });
    } catch (error) {
      // The messages of parsers quote the request.
      const isParser = error instanceof SyntaxError || error instanceof z.ZodError;
      return send(400, { errors: [isParser ? 'the request was not understood' : reasonOf(error)] });
    }
  });
}

async function answer(request: IncomingMessage, keys: readonly SealKey[]): Promise<object> {
  if (!(Number(request.headers['content-length']) <= LARGEST_BYTES)) throw new Error('the request is too large');
  const body = await json(request);
  if (request.url === pathOf('encrypt')) return { ciphertext: encrypt(plain.parse(body).plaintext, keys[0]) };
  if (request.url === pathOf('decrypt')) return { plaintext: decrypt(sealed.parse(body).ciphertext, keys) };
  throw new Error('a peer seal only encrypts and decrypts');
}

/** The engine takes the second of three parts for the id of the key, and seals its storage again when that changes. */
function encrypt(plaintext: string, key: SealKey | undefined): string {
  if (key === undefined) throw new Error('this node does not have the key of its peer seal');
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, Buffer.from(key.key, 'base64'), nonce);
  const content = [nonce, cipher.update(Buffer.from(plaintext, 'base64')), cipher.final(), cipher.getAuthTag()];
  return `vault:${key.id}:${Buffer.concat(content).toString('base64')}`;
}

function decrypt(ciphertext: string, keys: readonly SealKey[]): string {
  const [, id, content = ''] = ciphertext.split(':');
  const key = keys.find((one) => one.id === id);
  if (key === undefined) throw new Error(`this node does not have the key ${id} of its peer seal`);
  const bytes = Buffer.from(content, 'base64');
  const nonce = bytes.subarray(0, NONCE_BYTES);
  const cipher = createDecipheriv(CIPHER, Buffer.from(key.key, 'base64'), nonce, { authTagLength: TAG_BYTES });
  cipher.setAuthTag(bytes.subarray(-TAG_BYTES));
  return Buffer.concat([cipher.update(bytes.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]).toString('base64');
}

function isSame(given: string, expected: string): boolean {
  const digest = (text: string) => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(expected));
}
