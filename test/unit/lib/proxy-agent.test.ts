import { writeFileSync } from 'node:fs';
import { createServer as createHttpServer, type Server } from 'node:http';
import { createServer, get } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { proxyAgent, throughProxy } from '../../../src/lib/index.js';
import { bypassesProxy } from '../../../src/lib/proxy-agent.js';
import { createServerIdentity } from '../../../src/provider/protocol/certificate.js';
import { Authority } from '../../support/engine/authority.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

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

test('an https:// proxy gets its login only over TLS, and only with a trusted certificate', {
  timeout: 120_000,
}, async () => {
  const authority = await Authority.create('Company CA');
  const secure = createServer(await authority.issue('proxy', ['127.0.0.1']));
  await listening(secure.on('connect', (...request) => proxy.emit('connect', ...request)));
  onTestFinished(() => void secure.close());
  const urlOf = (server: Server) => `https://me:pass@127.0.0.1:${portOf(server)}`;
  tunnels.length = 0;
  for (const server of [proxy, secure])
    await expect(throughProxy(new URL(urlOf(server)), 'somewhere.example', 443)).rejects.toThrow(/SSL|certificate/);
  expect(tunnels).toEqual([]);

  const env = { HTTPS_PROXY: urlOf(secure), NODE_EXTRA_CA_CERTS: join(await temporaryDir(), 'ca.pem') };
  writeFileSync(env.NODE_EXTRA_CA_CERTS, authority.pem);
  const script = `import('./src/lib/proxy-agent.ts').then(({ proxyAgent }) =>
    require('node:https').get({ host: 'somewhere.example', agent: proxyAgent(), rejectUnauthorized: false }, (response) =>
      response.on('data', (text) => process.stdout.write(text, () => process.exit()))))`;
  const { stdout } = await execa(process.execPath, ['--import', 'tsx', '-e', script], { env, extendEnv: false });
  expect([stdout, ...tunnels]).toEqual(['here', `somewhere.example:443 Basic ${btoa('me:pass')}`]);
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
