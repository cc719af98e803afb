import { createServer as createHttpServer, type Server } from 'node:http';
import { createServer, get } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { proxyAgent } from '../../../src/lib/index.js';
import { bypassesProxy } from '../../../src/lib/proxy-agent.js';
import { createServerIdentity } from '../../../src/provider/protocol/certificate.js';

const tunnels: string[] = [];
let site: Server;
let proxy: Server;
const portOf = (server: Server) => (server.address() as AddressInfo).port;
const listening = (server: Server) => new Promise<void>((done) => server.listen(0, '127.0.0.1', done));

beforeAll(async () => {
  const { certificatePem, privateKeyPem } = await createServerIdentity();
  site = createServer({ cert: certificatePem, key: privateKeyPem }, (_, answer) => answer.end('here')) as Server;
  proxy = createHttpServer();
  proxy.on('connect', (request, client) => {
    tunnels.push(`${request.url} ${request.headers['proxy-authorization'] ?? ''}`);
    if (request.url?.startsWith('refused')) return client.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    const server = connect(portOf(site), '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    return server.pipe(client).pipe(server);
  });
  await Promise.all([listening(site), listening(proxy)]);
});
afterAll(() => {
  site.close();
  proxy.close();
});

/** Requests the site under this name and returns its answer. */
const ask = (host: string, noProxy = '') =>
  new Promise<string>((answer, fail) => {
    const agent = proxyAgent({ HTTPS_PROXY: `http://me:pass@127.0.0.1:${portOf(proxy)}`, NO_PROXY: noProxy });
    const request = get({ host, port: portOf(site), agent, rejectUnauthorized: false }, (response) => {
      response.on('data', (text) => {
        answer(String(text));
        agent?.destroy();
      });
    });
    request.once('error', fail);
  });

test('requests go through the proxy, with its login, and not to hosts that are named as exceptions', async () => {
  expect(await ask('somewhere.example')).toBe('here');
  expect(tunnels).toEqual([`somewhere.example:${portOf(site)} Basic ${Buffer.from('me:pass').toString('base64')}`]);
  expect(await ask('127.0.0.1', 'example.org,127.0.0.1')).toBe('here');
  expect(tunnels).toHaveLength(1);
});

test('the error says when the proxy refuses a connection', async () => {
  await expect(ask('refused.example')).rejects.toThrow(/the proxy 127\.0\.0\.1 refused a connection to refused.* 403/);
});

test('without HTTPS_PROXY there is no agent', () => {
  expect(proxyAgent({})).toBeUndefined();
});

test.each([
  ['s3.eu-west-1.amazonaws.com', '.amazonaws.com', true],
  ['s3.eu-west-1.amazonaws.com', 'localhost, amazonaws.com', true],
  ['notamazonaws.com', 'amazonaws.com', false],
  ['10.1.2.3', '10.1.0.0/16', true],
  ['10.2.2.3', '10.1.0.0/16', false],
  ['10.1.2.3', '10.1.0.0/99', false],
  ['anything', '*', true],
  ['anything', '', false],
])('%s with NO_PROXY=%s: %s', (host, noProxy, expected) => {
  expect(bypassesProxy(host, noProxy)).toBe(expected);
});
