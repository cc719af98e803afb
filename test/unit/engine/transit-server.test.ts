import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { MasterKey } from '../../../src/custody/index.js';
import { transitServer } from '../../../src/engine/index.js';

const MASTER = new MasterKey();
const plaintext = Buffer.from('the root key').toString('base64');

async function served(generations: number[]) {
  const server = transitServer('token', () => generations.map((generation) => MASTER.keyOf(generation)));
  onTestFinished(() => server.close().closeAllConnections());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return async (verb: string, body: unknown, token = 'token') => {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/v1/transit/${verb}/peers`;
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const response = await fetch(url, { method: 'PUT', headers: { 'x-vault-token': token }, body: text });
    return { status: response.status, ...((await response.json()) as { data: { ciphertext: string } }) };
  };
}

test('the transit server seals with the first key, and opens with those that it has at the moment', async () => {
  const generations = [1];
  const put = await served(generations);
  const { data: first } = await put('encrypt', { plaintext });
  generations.unshift(2);
  expect((await put('encrypt', { plaintext })).data.ciphertext.split(':')[1]).toBe(MASTER.keyOf(2).id);
  expect(await put('decrypt', first)).toEqual({ status: 200, data: { plaintext } });
  generations.pop();
  expect(await put('decrypt', first)).toEqual({ status: 400, errors: [expect.stringContaining(MASTER.keyOf(1).id)] });
});

test('the transit server refuses another token, a changed text and other commands, and quotes no request', async () => {
  const put = await served([1, 2]);
  const { data } = await put('encrypt', { plaintext });
  expect((await put('decrypt', data, 'other')).status).toBe(403);
  expect((await put('decrypt', { ciphertext: data.ciphertext.replace(':g1-', ':g2-') })).status).toBe(400);
  expect((await put('export', {})).status).toBe(400);
  expect(await put('encrypt', plaintext)).toEqual({ status: 400, errors: ['the request was not understood'] });
});
