// The ways from a trial's unit to the seal's key service.
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { pipeline } from 'node:stream';
import { relay } from '../../lib/isolated-runner.js';
import type { TrialReply } from '../../protocol/index.js';
import { endpointIn } from '../../protocol/sandbox/network.js';

const LOOPBACK = /^(localhost|127\.[\d.]+|::1)$/;

/**
 * Makes these addresses, and no others, reachable through their sockets. Without privileges the unit cannot take a
 * foreign address or port 443, so the engine gets a proxy. Go uses no proxy for loopback addresses.
 *
 * @param openings with absolute paths
 * @returns the environment variables for the engine
 */
export async function openKeyServices(openings: TrialReply['openings']): Promise<Record<string, string>> {
  for (const { socket, ...at } of openings) if (LOOPBACK.test(at.address)) await relay(at, () => connect(socket));
  const outside = openings.filter(({ address }) => !LOOPBACK.test(address));
  if (outside.length === 0) return {};
  const socketFor = (url = '') => {
    const asked = endpointIn(url);
    return outside.find(({ address, port }) => address === asked?.address && port === asked.port)?.socket;
  };
  const proxy = createServer((asked, response) => {
    const { url = '', method, headers } = asked;
    const socketPath = url.startsWith('http://') ? socketFor(url) : undefined;
    if (socketPath === undefined) return void response.writeHead(403).end();
    const { pathname, search } = new URL(url);
    const onward = request({ socketPath, method, headers, path: `${pathname}${search}` }, (answer) =>
      pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers), () => undefined),
    );
    asked.pipe(onward.on('error', () => response.destroy()));
  });
  proxy.on('connect', ({ url }, client, head) => {
    client.on('error', () => undefined);
    const socket = socketFor(url);
    if (socket === undefined) return void client.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    const upstream = connect(socket);
    client.write('HTTP/1.1 200 Connected\r\n\r\n');
    upstream.write(head);
    pipeline(client, upstream, client, () => upstream.destroy());
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  return { HTTPS_PROXY: url, HTTP_PROXY: url };
}
