import { once } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { type AddressInfo, connect, createServer } from 'node:net';
import { Duplex, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import type { TLSSocket } from 'node:tls';
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest';
import type { EngineClientOptions } from '../../../../src/engine/client/options.js';
import { EngineClient, EngineError, EngineUnreachable } from '../../../../src/engine/index.js';
import { Authority } from '../../../support/engine/authority.js';
import { TlsServer } from '../../../support/engine/tls-server.js';

const HOST = '127.64.202.1';
let authority: Authority;
let server: TlsServer;
let answer: (request: IncomingMessage, response: ServerResponse) => void;
const requests: { method: string | undefined; url: string | undefined; token: unknown }[] = [];
const clients: EngineClient[] = [];

beforeAll(async () => {
  authority = await Authority.create('test authority');
  server = await TlsServer.start(authority, HOST, (request, response) => {
    requests.push({ method: request.method, url: request.url, token: request.headers['x-vault-token'] });
    answer(request, response);
  });
});

afterEach(async () => {
  requests.length = 0;
  await Promise.all(clients.splice(0).map((client) => client.close()));
});

afterAll(() => server.stop());

function open(options: Partial<EngineClientOptions> = {}): EngineClient {
  const client = new EngineClient({ address: server.address, tls: { ca: authority.pem }, ...options });
  clients.push(client);
  return client;
}

const respond = (status: number, body: string, headers: Record<string, string> = {}) => {
  answer = (_, response) => response.writeHead(status, headers).end(body);
};

const failureOf = async (call: Promise<unknown>): Promise<EngineUnreachable> => {
  const error = await call.catch((thrown: unknown) => thrown);
  if (error instanceof EngineUnreachable) return error;
  throw new Error(`expected EngineUnreachable, received ${String(error)}`);
};

test('an address without TLS is refused, so that no token is sent unencrypted', () => {
  expect(() => new EngineClient({ address: 'http://127.0.0.1:8200' })).toThrow('https://');
});

test('a request that a quota refuses is sent again, and the quota is named if it goes on refusing', async () => {
  const refused = '{"errors":["request path \\"sys/leader\\": rate limit quota exceeded"]}';
  const leader = { ha_enabled: true, is_self: true, leader_address: '' };
  answer = (_, response) => {
    const isEarly = requests.length < 3;
    response.writeHead(isEarly ? 429 : 200).end(isEarly ? refused : JSON.stringify(leader));
  };
  await expect(open().leader()).resolves.toMatchObject(leader);
  respond(429, refused);
  await expect(open().leader()).rejects.toMatchObject({
    code: 'QRT-RATE-LIMIT',
    message: expect.stringContaining('rate limit quota exceeded'),
  });
});

test('a redirect is returned as an error and not followed, so that the token goes nowhere else', async () => {
  respond(307, '', { location: `${server.address}/v1/elsewhere` });
  const call = open({ token: () => 'hvs.the-token-of-this-test' }).leader();
  await expect(call).rejects.toMatchObject({ status: 307 });
  expect(requests).toEqual([{ method: 'GET', url: '/v1/sys/leader', token: 'hvs.the-token-of-this-test' }]);
});

test('the token is requested for every call, so that a renewed one is used', async () => {
  respond(204, '');
  const tokens = ['first', 'second'];
  const client = open({ token: () => tokens.shift() });
  await client.stepDown();
  await client.stepDown();
  await client.stepDown();
  expect(requests.map(({ token }) => token)).toEqual(['first', 'second', undefined]);
});

test.for([200, 429, 472, 473, 474, 501, 503, 530, 404])('health code %i is a result, not an error', async (code) => {
  respond(code, 'not json');
  expect(await open().health()).toEqual({ code, body: null });
});

test('the error for an answer of an unexpected form names the field', async () => {
  respond(200, '{"ha_enabled":"yes"}');
  await expect(open().leader()).rejects.toThrow(/GET sys\/leader answered 200: unexpected answer: ha_enabled/);
});

test('secrets of the request that the engine repeats are removed from the error', async () => {
  const key = 'c2hhcmUtb2YtdGhpcy10ZXN0LXNoYXJl';
  const token = 'hvs.the-token-of-this-test';
  respond(400, JSON.stringify({ errors: [`bad key ${key} from ${token}`] }));
  const client = open({ token: () => token });
  const error = await client.unseal({ key }).catch((thrown: unknown) => thrown);
  expect(error).toBeInstanceOf(EngineError);
  expect(error).toMatchObject({ status: 400, errors: ['bad key [redacted] from [redacted]'] });
});

test('the error for a refusal that is not JSON contains its first words', async () => {
  respond(400, 'Client sent an HTTP request to an HTTPS server.\n');
  await expect(open().sealStatus()).rejects.toThrow('HTTPS server');
});

test('if nothing listens at the address, the error says that the request was not sent', async () => {
  const client = open({ address: 'https://127.64.202.9:8200' });
  expect(await failureOf(client.stepDown())).toMatchObject({ kind: 'refused', maybeDelivered: false });
});

test('a server whose certificate is from another CA gets no request', async () => {
  const other = await Authority.create('another CA');
  const failure = await failureOf(open({ tls: { ca: other.pem } }).stepDown());
  expect(failure).toMatchObject({ kind: 'tls', maybeDelivered: false });
  expect(requests).toEqual([]);
});

test("the server's certificate must have the expected name", async () => {
  respond(204, '');
  await open({ tls: { ca: authority.pem, servername: 'engine.test' } }).stepDown();
  const wrong = open({ tls: { ca: authority.pem, servername: 'other.test' } });
  expect(await failureOf(wrong.stepDown())).toMatchObject({
    kind: 'tls',
    message: expect.stringContaining('other.test'),
  });
});

test('a listener that requires client certificates answers only clients that have one', async () => {
  const closed = await TlsServer.start(authority, HOST, (_, response) => response.writeHead(204).end(), {
    requestCert: true,
    ca: authority.pem,
    rejectUnauthorized: true,
  });
  const stranger = open({ address: closed.address });
  const agent = open({ address: closed.address, tls: { ca: authority.pem, ...(await authority.issue('agent')) } });
  await agent.stepDown();
  await failureOf(stranger.stepDown());
  await closed.stop();
});

test('if a server does not answer, the call ends at the deadline, and the request may have been carried out', async () => {
  answer = () => undefined;
  const failure = await failureOf(open({ deadlineMs: 100 }).stepDown());
  expect(failure).toMatchObject({ kind: 'timeout', maybeDelivered: true });
  expect(failure.message).toContain('no answer within 100 ms');
});

test('if a server hangs in the TLS handshake, the call ends at its deadline, not at the longer limit for connections', async () => {
  const hanging = createServer().listen(0, HOST);
  onTestFinished(() => void hanging.close());
  await once(hanging, 'listening');
  const { port } = hanging.address() as AddressInfo;
  const call = failureOf(open({ address: `https://${HOST}:${port}`, deadlineMs: 100 }).stepDown());
  const failure = await Promise.race([call, delay(2_500)]);
  expect(failure).toMatchObject({ kind: 'timeout' });
});

test('slowness scales the limits for an answer and for a connection', async () => {
  answer = () => undefined;
  expect((await failureOf(open({ slowness: 0.1 }).stepDown())).message).toContain('no answer within 1000 ms');
  const hanging = createServer().listen(0, HOST);
  onTestFinished(() => void hanging.close());
  await once(hanging, 'listening');
  const address = `https://${HOST}:${(hanging.address() as AddressInfo).port}`;
  expect((await failureOf(open({ address, slowness: 0.1 }).stepDown())).message).toContain(
    'no connection within 500 ms',
  );
});

test("a call's own deadline has precedence over the client's", async () => {
  answer = () => undefined;
  const failure = await failureOf(open().stepDown({ deadlineMs: 50 }));
  expect(failure.message).toContain('no answer within 50 ms');
});

test("the caller's signal ends the call with the caller's reason", async () => {
  const abort = new AbortController();
  answer = () => abort.abort(new Error('operator pressed Ctrl-C'));
  await expect(open().stepDown({ signal: abort.signal })).rejects.toThrow('operator pressed Ctrl-C');
  await expect(open().stepDown({ signal: abort.signal })).rejects.toThrow('operator pressed Ctrl-C');
  expect(requests).toHaveLength(1);
});

test('if the connection breaks after the request was sent, the error says that it may have been carried out', async () => {
  answer = (request) => request.socket.destroy();
  expect(await failureOf(open().stepDown())).toMatchObject({ kind: 'reset', maybeDelivered: true });
});

test('calls share a connection, and a closed one is not used again', async () => {
  const sockets = new Set<unknown>();
  answer = (request, response) => {
    sockets.add(request.socket);
    response.writeHead(204).end();
  };
  const client = open();
  for (let call = 0; call < 3; call += 1) await client.stepDown();
  expect(sockets.size).toBe(1);
  answer = (request, response) => {
    sockets.add(request.socket);
    response.writeHead(204, { connection: 'close' }).end();
  };
  for (let call = 0; call < 3; call += 1) await client.stepDown();
  expect(sockets.size).toBe(3);
});

test('closing a client fails its running calls, and it sends nothing more', async () => {
  const client = open();
  answer = () => void client.close();
  expect(await failureOf(client.stepDown())).toMatchObject({ kind: 'reset', maybeDelivered: true });
  expect(await failureOf(client.stepDown())).toMatchObject({ kind: 'closed', maybeDelivered: false });
  expect(requests).toHaveLength(1);
});

test('a body is sent with its length, with every method', async () => {
  const bodies: unknown[] = [];
  answer = async (request, response) => {
    bodies.push([request.method, request.headers['content-length'], String(await buffer(request))]);
    response.writeHead(204).end();
  };
  const client = open();
  await client.rekey().cancel('ä');
  await client.stepDown();
  expect(bodies).toEqual([
    ['DELETE', '14', '{"nonce":"ä"}'],
    ['PUT', '0', ''],
  ]);
});

test('a refusal is returned even if it comes while a stream is still being sent', async () => {
  answer = (_, response) => response.writeHead(403).end('{"errors":["permission denied"]}');
  const endless = new Readable({ read: () => void endless.push(Buffer.alloc(64 * 1024)) });
  await expect(open().raft.snapshotRestore(endless, { force: false })).rejects.toMatchObject({
    status: 403,
    errors: ['permission denied'],
  });
});

test('an interrupted snapshot makes reading fail, so that it cannot pass as complete', async () => {
  answer = (_, response) => {
    response.writeHead(200, { 'content-length': '1000' });
    response.write('only this', () => response.destroy());
  };
  const stream = await open().raft.snapshot();
  await expect(buffer(stream)).rejects.toThrow();
});

test('reading a snapshot that stalls fails at the deadline', async () => {
  answer = (_, response) => {
    response.writeHead(200);
    response.write('a beginning');
  };
  const stream = await open().raft.snapshot({ deadlineMs: 200 });
  await expect(buffer(stream)).rejects.toThrow('no answer within 200 ms');
});

test('names from outside cannot lead to another endpoint', async () => {
  respond(204, '');
  const client = open();
  expect(() => client.policies.put('../../sys/seal', '')).toThrow('no slash');
  expect(() => client.remove('secret/../../sys/policy')).toThrow('".." segment');
  await client.remove('secret/a b?list=true');
  expect(requests.map(({ url }) => url)).toEqual(['/v1/secret/a%20b%3Flist%3Dtrue']);
});

test.each<[string, typeof answer]>([
  ['is redirected', (_, response) => response.writeHead(requests.length > 1 ? 405 : 307).end()],
  ['hangs', (_, response) => requests.length > 1 && response.writeHead(405).end()],
])('the wait for forwarding repeats a request that %s', async (_, behavior) => {
  answer = behavior;
  expect(await open().awaitForwarding({ deadlineMs: 60_000 })).toBe(true);
  expect(requests.length).toBeGreaterThan(1);
});

test('the wait for forwarding ends at its deadline, or with its signal', async () => {
  answer = () => undefined;
  expect(await open().awaitForwarding({ deadlineMs: 100 })).toBe(false);
  const waiting = open().awaitForwarding({ deadlineMs: 60_000, signal: AbortSignal.timeout(100) });
  await expect(waiting).rejects.toMatchObject({ name: 'TimeoutError' });
});

test('a tunneled connection that was reset while it was idle is not used again', async () => {
  respond(204, '');
  const tunnels: Duplex[] = [];
  const dial = async () => {
    const socket = connect(Number(new URL(server.address).port), HOST);
    const tunnel = new Duplex({ read: () => undefined, write: (part, _, done) => socket.write(part, done) });
    socket.on('data', (part) => tunnel.push(part));
    tunnel.once('close', () => socket.destroy());
    tunnels.push(tunnel);
    return tunnel;
  };
  const client = open({ dial });
  await client.stepDown();
  await delay(50);
  tunnels[0]?.destroy();
  await delay(50);
  await client.stepDown({ deadlineMs: 5_000 });
  expect(tunnels).toHaveLength(2);
});

test('a TLS session is resumed only in place of a connection that the engine has just closed', async () => {
  const resumed: boolean[] = [];
  answer = (request, response) => {
    resumed.push((request.socket as TLSSocket).isSessionReused());
    response.writeHead(200, { connection: 'close' }).end('{}');
  };
  const ask = (client: EngineClient) => client.answer({ method: 'GET', path: 'sys/health' });
  const client = open();
  for (const one of [client, client, client, open()]) await ask(one);
  await delay(4_100);
  await ask(client);
  expect(resumed).toEqual([false, true, true, false, false]);
});
