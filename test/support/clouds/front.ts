import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import { createSecureServer, type Http2ServerRequest, type Http2ServerResponse } from 'node:http2';
import type { AddressInfo, Server, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';

// biome-ignore lint/suspicious/noExplicitAny: documents of two clouds, as their providers send them
export type Json = any;

/** A request to a service of a cloud. */
export interface Call {
  readonly method: string;
  readonly host: string;
  /** Not decoded. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
  readonly json: Json;
  /** Address of the machine that asks; null for the operator. */
  readonly from: string | null;
}

/** An object as the body is sent as JSON. */
export type Answer = readonly [status: number, body?: unknown, headers?: Readonly<Record<string, string>>];

/** Ends a request with this answer. */
export class Refused extends Error {
  constructor(readonly answer: Answer) {
    super(JSON.stringify(answer));
  }
}

/** Its services. */
export interface Cloud {
  /** Names for its certificate. */
  readonly hosts: readonly string[];
  /** What it has refused or does not know, and what no deploy should have asked for. */
  readonly complaints: string[];
  /** Credentials of the operator, as Terraform's provider reads them. */
  readonly variables: Readonly<Record<string, string>>;
  answer(call: Call): Promise<Answer>;
}

/**
 * Serves a cloud under its real names, so that the product has no setting for tests. The operator comes through a proxy on
 * loopback that leads nowhere else; machines come to `address`.
 */
export async function startFront(cloud: Cloud, address = '127.0.0.1') {
  const dir = mkdtempSync(join(tmpdir(), 'cloud-'));
  const [cert, key] = [join(dir, 'crt'), join(dir, 'key')];
  const names = `subjectAltName=${cloud.hosts.map((host) => `DNS:${host}`).join(',')}`;
  const made = ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=cloud', '-addext', names];
  execFileSync('openssl', [...made, '-keyout', key, '-out', cert], { stdio: 'ignore' });

  async function serve(request: Http2ServerRequest, response: Http2ServerResponse): Promise<void> {
    const { method, headers, socket } = request;
    const url = new URL(`https://${headers[':authority'] ?? headers.host}${request.url.replace(/^\/+/, '/')}`);
    const from = socket.remoteAddress?.startsWith('127.') ? null : (socket.remoteAddress ?? null);
    const body = await buffer(request);
    const json = body.length > 0 && headers['content-type']?.includes('json') ? JSON.parse(String(body)) : {};
    const call = { method, host: url.hostname, path: url.pathname, query: url.searchParams, headers, body, json, from };
    const [status, content = '', more = {}] = await cloud.answer(call).catch((error: Error): Answer => {
      if (error instanceof Refused) return error.answer;
      cloud.complaints.push(`${method} ${url.href}: ${error.stack}`);
      return [400, { error: { message: error.message } }];
    });
    const isPlain = typeof content === 'string' || Buffer.isBuffer(content);
    const { 'grpc-status': grpc, ...others } = more;
    response.writeHead(status, { ...(!isPlain && { 'content-type': 'application/json' }), ...others });
    if (grpc) response.addTrailers({ 'grpc-status': grpc });
    response.end(isPlain ? content : JSON.stringify(content));
  }
  const handler = (request: Json, response: Json) => void serve(request, response).catch(() => response.destroy());

  const tls = createSecureServer({ cert: readFileSync(cert), key: readFileSync(key), allowHTTP1: true }, handler);
  const metadata = createServer(handler);
  const proxy = createServer((_, response) => response.writeHead(403).end()).on('connect', ({ url = '' }, socket) => {
    const isOwn = cloud.hosts.some((host) => `.${url}`.endsWith(`${host.replace(/^(\*\.)?/, '.')}:443`));
    if (!isOwn) return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    tls.emit('connection', socket);
  });
  const sockets = new Set<Socket>();
  const listen = async (server: Server, on: string) => {
    server.on('connection', (socket) =>
      sockets.add(socket.on('error', () => undefined).on('close', () => sockets.delete(socket))),
    );
    await once(server.listen(0, on), 'listening');
    return (server.address() as AddressInfo).port;
  };
  const ports = { tls: await listen(tls, address), metadata: await listen(metadata, address) };
  const HTTPS_PROXY = `http://127.0.0.1:${await listen(proxy, '127.0.0.1')}`;
  return {
    ports,
    certificate: readFileSync(cert, 'utf8'),
    /** For Terraform, Quorate and engines on this computer. */
    variables: {
      ...cloud.variables,
      HTTPS_PROXY,
      NO_PROXY: '127.0.0.0/8,198.18.0.0/15',
      SSL_CERT_FILE: cert,
      NODE_EXTRA_CA_CERTS: cert,
    },
    stop(): void {
      for (const server of [tls, metadata, proxy]) server.close();
      for (const socket of sockets) socket.destroy();
      rmSync(dir, { recursive: true, force: true });
    },
  };
}

/** TLS options of a health check that accepts as little as Azure's might. */
export const ONLY_RSA = { maxVersion: 'TLSv1.2', ciphers: 'ECDHE-RSA-AES256-GCM-SHA384' } as const;
