// A company's network on loopback: Tinyproxy, and behind it an HTTPS server with a certificate of a private CA.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer as createGateway, type RequestListener } from 'node:http';
import { createServer } from 'node:https';
import { type AddressInfo, connect, createServer as createProbe, type Server } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { onTestFinished } from 'vitest';
import { Authority } from '../engine/authority.js';
import { temporaryDir } from '../state/temporary-dir.js';
import { until } from '../until.js';

/** Only the proxy has a route to it. */
const NAME = 'intranet.company.test';

async function listening(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** Lasts for the current test. */
export async function companyNetwork(answer: RequestListener = (_, response) => response.end('here')) {
  const [dir, authority] = [await temporaryDir(), await Authority.create('Company CA')];
  const port = await listening(createServer(await authority.issue(NAME, [NAME, '127.0.0.1']), answer));
  // The proxy's upstream for the name, so that nobody asks a DNS server for it.
  const gateway = createGateway().on('connect', (_, client) => {
    client.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(client, connect(port, '127.0.0.1'), client, () => undefined);
  });
  const upstream = await listening(gateway);
  const proxy = await startTinyproxy('127.0.0.1', dir, `Upstream http 127.0.0.1:${upstream} "${NAME}"`);
  onTestFinished(proxy.stop);
  const caFile = join(dir, 'ca.pem');
  writeFileSync(caFile, authority.pem);
  return {
    proxy: proxy.url,
    ca: authority.pem,
    caFile,
    url: `https://${NAME}`,
    /** The same server on 127.0.0.1. */
    port,
    tunnels: proxy.tunnels,
  };
}

/** Starts it on a free port of this address. @param more lines for its configuration, which is written to `dir` */
export async function startTinyproxy(address: string, dir: string, more = '') {
  const probe = createProbe();
  await once(probe.listen(0, address), 'listening');
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), 'close');
  const configuration = join(dir, 'tinyproxy.conf');
  writeFileSync(configuration, `Listen ${address}\nPort ${port}\n${more}\n`);
  const proxy = spawn('tinyproxy', ['-d', '-c', configuration], { stdio: ['ignore', 'pipe', 'inherit'] });
  const stop = () => void proxy.kill('SIGKILL');
  let log = '';
  proxy.stdout.on('data', (text) => (log += text));
  await until('Tinyproxy listens', async () => log.includes('Accepting connections') || { not: log }, 20_000).catch(
    (error: unknown) => {
      stop();
      throw error;
    },
  );
  return {
    url: `http://${address}:${port}`,
    stop,
    /** The destinations that the proxy was asked for. */
    tunnels: () => [...log.matchAll(/: CONNECT (\S+) HTTP/g)].map(([, destination]) => destination),
  };
}
