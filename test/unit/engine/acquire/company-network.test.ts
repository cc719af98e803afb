import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect, type Server } from 'node:net';
import { pipeline } from 'node:stream';
import { inspect } from 'node:util';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { downloadBytes } from '../../../../src/engine/acquire/sources/http.js';
import { acquireOpenTofu, refreshReleaseData } from '../../../../src/engine/index.js';
import { nodeProgram } from '../../../../src/image/index.js';
import { carriedPackages } from '../../../../src/image/machine/stock-packages.js';
import { createServerIdentity } from '../../../../src/provider/protocol/certificate.js';
import { BucketStore } from '../../../../src/state/index.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';
import { VersionedBucket } from '../../../support/state/versioned-bucket.js';

beforeEach(() => {
  for (const name of ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'])
    vi.stubEnv(name, undefined).stubEnv(name.toLowerCase(), undefined);
});
afterEach(() => vi.unstubAllEnvs());

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function untrustedSite(): Promise<string> {
  const { certificatePem: cert, privateKeyPem: key } = await createServerIdentity();
  return `https://127.0.0.1:${await listening(createTlsServer({ cert, key }))}`;
}

async function proxyTo(sitePort: number, blockedHost?: string) {
  const proxy = { port: 0, tunnels: 0 };
  const server = createServer().on('connect', (request, client) => {
    if (request.url === `${blockedHost}:443`) return void client.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    proxy.tunnels += 1;
    const site = connect(sitePort, '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    pipeline(site, client, site, () => undefined);
  });
  proxy.port = await listening(server);
  return proxy;
}

async function download(url: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  return String(await downloadBytes(url, { env }));
}

test('a private CA is named as the cause by every download, and by the store', async () => {
  const [site, cache] = [await untrustedSite(), await temporaryDir()];
  const env = { QUORATE_ENGINE_MIRROR: site, XDG_CACHE_HOME: cache, PATH: cache };
  vi.stubEnv('QUORATE_DEBIAN_MIRROR', site);
  const named = { fix: expect.stringContaining('NODE_EXTRA_CA_CERTS') };
  await expect(download(site)).rejects.toMatchObject(named);
  await expect(acquireOpenTofu({ env })).rejects.toMatchObject(named);
  await expect(carriedPackages(cache, AbortSignal.timeout(60_000))).rejects.toMatchObject(named);
  expect((await refreshReleaseData(['openbao'], Date.now(), { env })).failures.get('openbao')).toMatchObject(named);
  const store = new BucketStore((await VersionedBucket.open()).location({ endpoint: site }));
  await expect(store.get('lock')).rejects.toMatchObject(named);
  await expect(download(site.replace('https', 'http'))).rejects.not.toMatchObject(named);
});

test('a blocked second site for packages does not hide the private CA of the first', async () => {
  const proxy = await proxyTo(Number(new URL(await untrustedSite()).port), 'snapshot.debian.org');
  vi.stubEnv('HTTPS_PROXY', `127.0.0.1:${proxy.port}`).stubEnv('QUORATE_DEBIAN_MIRROR', undefined);
  await expect(carriedPackages(await temporaryDir(), AbortSignal.timeout(60_000))).rejects.toMatchObject({
    message: expect.stringMatching(/deb\.debian\.org.*certificate.*; .*snapshot\.debian\.org.*403/),
    fix: expect.stringContaining('NODE_EXTRA_CA_CERTS'),
  });
});

test.each(['127.0.0.1', 'localhost', 'me:pass@127.0.0.1', ' http://127.0.0.1'])(
  'the proxy %j is used',
  async (host) => {
    const site = await listening(createServer((_, response) => response.end('here')));
    const proxy = await proxyTo(site);
    const value = `${host}:${proxy.port}`;
    expect(await download(`http://127.0.0.1:${site}`, { http_proxy: value, HTTPS_PROXY: value })).toBe('here');
    expect(proxy.tunnels).toBe(1);
  },
);

test("a download verifies the site's certificate through the proxy, and bypasses it for a network in NO_PROXY", async () => {
  const site = await untrustedSite();
  const proxy = await proxyTo(Number(new URL(site).port));
  for (const NO_PROXY of ['10.0.0.0/8', '127.0.0.0/8']) {
    const env = { HTTPS_PROXY: `127.0.0.1:${proxy.port}`, NO_PROXY };
    await expect(download(site, env)).rejects.toMatchObject({ fix: expect.stringContaining('NODE_EXTRA_CA_CERTS') });
    expect(proxy.tunnels).toBe(1);
  }
});

test('aborting a download ends its connection to a proxy that does not answer', async () => {
  const proxy = createServer();
  const env = { HTTPS_PROXY: `127.0.0.1:${await listening(proxy)}` };
  const abort = new AbortController();
  const failing = expect(downloadBytes(await untrustedSite(), { env, signal: abort.signal })).rejects.toThrow();
  const [, socket] = await once(proxy, 'connect');
  socket.resume();
  abort.abort();
  await failing;
  await expect.poll(() => socket.readableEnded, { timeout: 15_000 }).toBe(true);
  socket.destroy();
});

test('an invalid proxy is named without its password, and the next source is tried', async () => {
  const cache = await temporaryDir();
  const HTTPS_PROXY = 'me:hunter2@127.0.0.1:port';
  const env = { QUORATE_ENGINE_MIRROR: await untrustedSite(), XDG_CACHE_HOME: cache, PATH: cache, HTTPS_PROXY };
  const failure = inspect(await acquireOpenTofu({ env }).catch((error: unknown) => error));
  expect(failure).toMatch(/HTTPS_PROXY is not a valid proxy.*HOST:PORT.*conda-forge: /s);
  expect(failure).not.toContain('hunter2');
});

test('npm uses a proxy without a scheme, and gives the reason of a failure, also under `npm run --silent`', async () => {
  const cache = await temporaryDir();
  const registry = await untrustedSite();
  const proxy = await proxyTo(Number(new URL(registry).port));
  vi.stubEnv('HTTPS_PROXY', `127.0.0.1:${proxy.port}`);
  const settings = {
    registry,
    cache,
    loglevel: 'silent',
    fetch_retries: '0',
    userconfig: `${cache}/user`,
    globalconfig: `${cache}/global`,
    noproxy: undefined,
    proxy: undefined,
    https_proxy: undefined,
    update_notifier: 'false',
  };
  for (const [name, value] of Object.entries(settings))
    vi.stubEnv(`npm_config_${name}`, value).stubEnv(`NPM_CONFIG_${name.toUpperCase()}`, value);
  await expect(nodeProgram(cache)).rejects.toMatchObject({
    code: 'QRT-NODE-RUNTIME',
    message: expect.stringContaining('SELF_SIGNED'),
    fix: expect.stringContaining('NODE_EXTRA_CA_CERTS'),
  });
  expect(proxy.tunnels).toBeGreaterThan(0);
});
