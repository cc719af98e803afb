import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { cachedToken, webJson } from '../../../src/lib/index.js';

/** A server that gives these answers in turn, and then `{}`. */
async function answering(...answers: ((response: ServerResponse) => unknown)[]) {
  const seen = { requests: 0 };
  const server = createServer((_, response) => void (answers[seen.requests++] ?? (() => response.end('{}')))(response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { seen, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/path?sig=secret` };
}
const refusing =
  (status: number, body = '', headers = {}) =>
  (response: ServerResponse) =>
    response.writeHead(status, { 'retry-after': '0.01', ...headers }).end(body);

describe('a request to a cloud', () => {
  test('is repeated while it is throttled, also one that may be sent only once', async () => {
    const { url, seen } = await answering(refusing(429), refusing(503, '', { 'x-ms-error-code': 'ServerBusy' }));
    expect([await webJson({ url, method: 'PUT', attempts: 1 }), seen.requests]).toEqual([{}, 3]);
  });

  test.each([
    ['an error of the service', refusing(500)],
    ['a lost answer', (response: ServerResponse) => response.destroy()],
  ])('is repeated after %s, unless it may be sent only once', async (_, failing) => {
    expect(await webJson(await answering(failing))).toEqual({});
    await expect(webJson({ ...(await answering(failing)), attempts: 1 })).rejects.toThrow();
  });

  test.each([
    ['{"error":{"code":"ScopeLocked","message":"Locked."}}', {}, 'ScopeLocked: Locked.'],
    ['{"error":{"code":403,"status":"PERMISSION_DENIED","message":"No."}}', {}, 'PERMISSION_DENIED: No.'],
    ['{"error":"invalid_client","error_description":"Wrong.\\r\\nTrace ID: 1"}', {}, 'invalid_client: Wrong.'],
    [
      '<Error><Message>Gone.\nRequestId:1</Message></Error>',
      { 'x-ms-error-code': 'BlobNotFound' },
      'BlobNotFound: Gone.',
    ],
  ])('is refused once, in the words of %s, without its query', async (body, headers, words) => {
    const { url, seen } = await answering(refusing(403, body, headers));
    await expect(webJson({ url })).rejects.toMatchObject({
      message: `GET ${new URL(url).host}/path answered 403 ${words}`,
    });
    expect(seen.requests).toBe(1);
  });

  test('ends at its deadline', async () => {
    await expect(webJson({ ...(await answering(() => undefined)), deadlineMs: 50 })).rejects.toThrow(
      'no answer within 50 ms',
    );
  });
});

test('a token is kept, renewed before it expires, and used up when no new one can be had', async () => {
  let [minutes, fetched, isDown] = [0, 0, false];
  const fetch = async () => {
    if (isDown) throw new Error('down');
    return { token: `token ${++fetched}`, expires: (minutes + 60) * 60_000 };
  };
  const current = cachedToken(fetch, () => minutes * 60_000);
  const at = async (now: number) => {
    minutes = now;
    return (await current()).token;
  };
  expect([...(await Promise.all([at(0), at(0)])), await at(49), await at(51)]).toEqual([
    'token 1',
    'token 1',
    'token 1',
    'token 2',
  ]);
  isDown = true;
  expect(await at(110)).toBe('token 2');
  await expect(at(111)).rejects.toThrow('down');
});
