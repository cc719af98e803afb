import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json, text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { httpRequest, siteRequest } from '../../../src/lib/index.js';

const REQUEST = { method: 'POST', body: 'a', headers: { authorization: 'x' }, redirects: 3, env: { no_proxy: '*' } };

async function site(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** `/STATUS?LOCATION` redirects; `/` describes the request. */
const redirecting: RequestListener = async (request, response) => {
  const [, status, location = ''] = /^\/(\d+)\?(.*)/.exec(request.url ?? '') ?? [];
  const received = [request.method, await text(request), request.headers.authorization];
  if (status) response.writeHead(Number(status), { location }).end();
  else response.end(JSON.stringify(received));
};

test.each([
  [301, 'GET', ''],
  [303, 'GET', ''],
  [307, 'POST', 'a'],
  [308, 'POST', 'a'],
])('a POST that is redirected with %i becomes a %s, and only its origin gets the token', async (status, ...sent) => {
  const [own, other] = [await site(redirecting), await site(redirecting)];
  expect(await json(await siteRequest(new URL(`${own}/${status}?/`), REQUEST))).toEqual([...sent, 'x']);
  expect(await json(await siteRequest(new URL(`${own}/${status}?${other}`), REQUEST))).toEqual([...sent, null]);
});

test('returns the first redirect beyond the limit', async () => {
  const own = await site(redirecting);
  const statusAfter = async (hops: number) =>
    (await siteRequest(new URL(`${own}${'/307?'.repeat(hops)}/`), REQUEST)).resume().statusCode;
  expect([await statusAfter(3), await statusAfter(4)]).toEqual([200, 307]);
});

test('a site that falls silent fails the request, or the response that has begun', async () => {
  await expect(httpRequest({ url: await site(() => undefined), silenceMs: 50 })).rejects.toThrow('timed out');
  const begun = await httpRequest({ url: await site((_, response) => response.write('a')), silenceMs: 1_000 });
  await expect(text(begun)).rejects.toThrow('timed out');
});
