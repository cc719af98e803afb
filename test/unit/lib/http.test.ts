import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { httpRequest, httpText, httpTunnel } from '../../../src/lib/http.js';

async function serving(listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return { server, port, url: `http://127.0.0.1:${port}/` };
}

test('sends the body of a DELETE with its length in bytes, and a stream in chunks', async () => {
  const { url } = await serving(async (request, response) =>
    response.end(`${request.headers['content-length']} ${await text(request)}`),
  );
  expect(await httpText({ url, method: 'DELETE', body: 'ä' })).toMatchObject({ status: 200, text: '2 ä' });
  expect((await httpText({ url, method: 'PUT', body: Readable.from(['a', 'b']) })).text).toBe('undefined ab');
});

test("fails with the signal's reason before, during and after the head of the response", async () => {
  const { url } = await serving((request, response) => request.url === '/begun' && response.write('half'));
  const reason = new Error('abandoned');
  await expect(httpText({ url, signal: AbortSignal.abort(reason) })).rejects.toBe(reason);
  await expect(httpText({ url, signal: AbortSignal.timeout(20) })).rejects.toMatchObject({ name: 'TimeoutError' });
  const abort = new AbortController();
  const reading = text(await httpRequest({ url: `${url}begun`, signal: abort.signal }));
  abort.abort(reason);
  await expect(reading).rejects.toBe(reason);
});

test('destroys a body that the server does not take', async () => {
  const { url } = await serving((request) => request.destroy());
  const body = new PassThrough();
  body.write('a');
  const closed = once(body, 'close');
  await expect(httpText({ url, method: 'PUT', body })).rejects.toMatchObject({ code: 'ECONNRESET' });
  await closed;
});

test('a tunnel keeps the bytes that came with the response, and reports a refusal', async () => {
  const { server, port } = await serving(() => undefined);
  server.on('connect', ({ url }, socket) =>
    socket.end(url === 'open:1' ? 'HTTP/1.1 200 OK\r\n\r\nhello' : 'HTTP/1.1 403 Forbidden\r\n\r\n'),
  );
  const to = (path: string) => httpTunnel({ host: '127.0.0.1', port, path }, (status) => new Error(`got ${status}`));
  expect(await text(await to('open:1'))).toBe('hello');
  await expect(to('closed:1')).rejects.toThrow('got 403');
});
