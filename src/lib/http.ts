// The HTTP client of all our programs. It is Node's own: with undici, an agent needed 11 MB more memory.
import { type ClientRequest, type IncomingMessage, request as plainRequest } from 'node:http';
import { type RequestOptions, request as tlsRequest } from 'node:https';
import { Socket } from 'node:net';
import type { Duplex, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { SecureContext } from 'node:tls';
import { urlToHttpOptions } from 'node:url';

/** Node's options, with a body. The request is plain HTTP unless `url` or `protocol` specifies `https:`. */
export interface HttpRequest extends RequestOptions {
  readonly url?: string | URL;
  readonly secureContext?: SecureContext;
  /** A stream is destroyed when the request ends. */
  readonly body?: string | Uint8Array | Readable | null | undefined;
  /** Fails the request, or its response, after this long without a byte in either direction. @default no limit */
  readonly silenceMs?: number | undefined;
  /** Called before anything is sent, to add listeners. */
  readonly onRequest?: (request: ClientRequest) => void;
}

/** Resolves when the response begins; the caller has to read it. An abort fails either with the signal's reason. */
export function httpRequest(request: HttpRequest): Promise<IncomingMessage> {
  const { url, body, signal, silenceMs, onRequest, ...given } = request;
  return new Promise((resolve, reject) => {
    const isWhole = typeof body === 'string' || body instanceof Uint8Array;
    // Node does not set the length of a DELETE's body, which engines would then ignore.
    const headers = { ...given.headers, ...(isWhole && { 'content-length': Buffer.byteLength(body) }) };
    const options = { ...(url !== undefined && urlToHttpOptions(new URL(url))), ...given, headers } as RequestOptions;
    const sent = (options.protocol === 'https:' ? tlsRequest : plainRequest)(options);
    let response: IncomingMessage | undefined;
    const abort = () => {
      // An SSH channel, unlike a socket, does not report the reason that it is destroyed with.
      reject(signal?.reason);
      (response ?? sent).destroy(signal?.reason);
    };
    signal?.addEventListener('abort', abort, { once: true });
    sent
      .once('response', (begun) => {
        response = begun;
        resolve(begun);
      })
      // Not `once`: a server may refuse a stream that is being sent, and close the connection as well.
      .on('error', reject)
      .once('close', () => {
        signal?.removeEventListener('abort', abort);
        if (!isWhole) body?.destroy();
      });
    if (silenceMs !== undefined) {
      sent.setTimeout(silenceMs, () => (response ?? sent).destroy(new Error(`${sent.host} timed out`)));
    }
    onRequest?.(sent);
    if (signal?.aborted) abort();
    else if (isWhole || !body) sent.end(body ?? undefined);
    else body.on('error', (error) => sent.destroy(error)).pipe(sent);
  });
}

/** Sends a request and reads the whole response. */
export async function httpText(request: HttpRequest) {
  const response = await httpRequest(request);
  return { status: response.statusCode ?? 0, headers: response.headers, text: await text(response) };
}

/**
 * Delays the TLS handshake on a connected socket until the request has that socket. Call it directly before TLS starts.
 *
 * A request takes its socket a tick later, and Node.js 24.24 then fails it with "socket hang up" if there is anything to
 * read (`hasPendingRead` in `_http_client`). A nearby server may have answered the handshake by then.
 */
export function stillConnecting(stream: Duplex): Duplex {
  if (!(stream instanceof Socket) || stream.connecting || stream.destroyed) return stream;
  setImmediate(() => {
    Object.assign(stream, { connecting: false });
    if (!stream.destroyed) stream.emit('connect');
  });
  return Object.assign(stream, { connecting: true });
}

/** Opens a tunnel with `CONNECT`. @param refused creates the error for any status but 200 */
export function httpTunnel(options: RequestOptions, refused: (status: number) => Error): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const sent = (options.protocol === 'https:' ? tlsRequest : plainRequest)({ ...options, method: 'CONNECT' });
    if (options.timeout) sent.once('timeout', () => sent.destroy(new Error('the proxy does not answer')));
    sent
      .once('connect', ({ statusCode = 0 }, socket, head) => {
        if (statusCode !== 200) {
          socket.destroy();
          return reject(refused(statusCode));
        }
        if (head.byteLength > 0) socket.unshift(head);
        resolve(socket);
      })
      .on('error', reject)
      .end();
  });
}
