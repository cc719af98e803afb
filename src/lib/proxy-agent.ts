import { Agent, type AgentOptions, type RequestOptions } from 'node:https';
import { isIP, isIPv4 } from 'node:net';
import type { Duplex } from 'node:stream';
import { type ConnectionOptions, connect } from 'node:tls';
import { isWithin } from '../protocol/index.js';
import { httpTunnel, stillConnecting } from './http.js';
import { addedCas, outboundTrust } from './trusted-cas.js';

type Variables = Readonly<Record<string, string | undefined>>;
type Created = (error: Error | null, stream: Duplex) => void;

/** The same limit as in the agents that the AWS SDK makes itself. */
const SOCKETS = 50;
const PROXY_ANSWER_MS = 30_000;

/**
 * An agent that connects through the proxy in `HTTPS_PROXY`, except to hosts in `NO_PROXY`, and trusts the stack's CAs;
 * undefined with neither. Node.js reads these variables itself only from version 24 on, and only for its own clients.
 */
export function proxyAgent(env: Variables = process.env): Agent | undefined {
  return env['https_proxy'] || env['HTTPS_PROXY'] || addedCas() ? new ProxyAgent({ ...env }) : undefined;
}

/** The proxy for TLS connections to this host; undefined for a direct connection. */
export function proxyFor(host: string, env: Variables = process.env): URL | undefined {
  const proxy = env['https_proxy'] || env['HTTPS_PROXY'];
  if (!proxy || bypassesProxy(host, env['no_proxy'] ?? env['NO_PROXY'] ?? '')) return undefined;
  return proxyUrl('HTTPS_PROXY', proxy);
}

/** Like curl, assumes HTTP without a scheme. @throws Error that omits the value, which may contain a password */
export function proxyUrl(variable: string, value: string): URL {
  const url = value.includes('://') ? value : `http://${value.trim()}`;
  if (URL.canParse(url)) return new URL(url);
  throw new Error(`${variable} is not a valid proxy: expected http://HOST:PORT, with any login percent-encoded`);
}

/** Opens a TCP connection through a proxy, which is reached by TLS if its URL begins with `https:`. */
export function throughProxy(
  proxy: URL,
  host: string,
  port: number,
  limits: Pick<RequestOptions, 'signal' | 'timeout'> = {},
): Promise<Duplex> {
  const { protocol, username, password } = proxy;
  const hostname = proxy.hostname.replace(/^\[|\]$/g, '');
  // Node.js would otherwise verify the proxy's certificate against the `Host` header, which names the destination.
  const tls = protocol === 'https:' && { protocol, servername: isIP(hostname) ? '' : hostname, ...outboundTrust() };
  const login = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64');
  const path = `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;
  const headers = { host: path, ...(username && { 'proxy-authorization': `Basic ${login}` }) };
  return httpTunnel(
    { ...tls, host: hostname, port: proxy.port || (tls ? 443 : 80), path, headers, agent: false, ...limits },
    (status) => new Error(`the proxy ${hostname} refused a connection to ${path} with ${status}`),
  );
}

/** Whether `NO_PROXY` names a host: itself, a domain above it, a network that it is in, or `*`. */
export function bypassesProxy(host: string, noProxy: string, port?: number): boolean {
  const names = noProxy
    .toLowerCase()
    .split(/[\s,]+/)
    .filter((name) => name !== '');
  return names.some((name) => {
    const [, domain, only] = /^(?:\*?\.)?\[?(.*?)\]?(?:(?<!:):(\d+))?$/.exec(name) ?? [];
    if (only && port && Number(only) !== port) return false;
    return name === '*' || host === domain || host.endsWith(`.${domain}`) || isInNetwork(host, name);
  });
}

/** Whether a host is given as an IPv4 address of this network (CIDR). */
function isInNetwork(host: string, network: string): boolean {
  const [address = '', prefix = ''] = network.split('/');
  return isIPv4(address) && /^([12]?\d|3[0-2])$/.test(prefix) && isWithin(host, [network]);
}

class ProxyAgent extends Agent {
  constructor(private readonly env: Variables) {
    super({ keepAlive: true, maxSockets: SOCKETS } satisfies AgentOptions);
  }

  override createConnection(given: ConnectionOptions, created?: Created): Duplex | null | undefined {
    const options = { ...(given.ca === undefined && outboundTrust()), ...given };
    const { host = 'localhost', port = 443 } = options;
    const proxy = proxyFor(host, this.env);
    if (proxy === undefined) return super.createConnection(options, created);
    throughProxy(proxy, host, port, { timeout: PROXY_ANSWER_MS }).then(
      (socket) => created?.(null, connect({ ...options, host, socket: stillConnecting(socket) })),
      (error: Error) => created?.(error, undefined as never),
    );
    return undefined;
  }
}
