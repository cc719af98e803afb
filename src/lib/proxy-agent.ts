import { request } from 'node:http';
import { Agent, type AgentOptions } from 'node:https';
import { BlockList, isIPv4 } from 'node:net';
import type { Duplex } from 'node:stream';
import { type ConnectionOptions, connect } from 'node:tls';

type Variables = Readonly<Record<string, string | undefined>>;
type Created = (error: Error | null, stream: Duplex) => void;

/** The same limit as in the agents that the AWS SDK makes itself. */
const SOCKETS = 50;

/**
 * An agent that connects through the proxy in `HTTPS_PROXY`, except to hosts in `NO_PROXY`; undefined when there is no
 * proxy. Node.js reads these variables itself only from version 24 on, and only for its own clients.
 */
export function proxyAgent(env: Variables = process.env): Agent | undefined {
  const proxy = env['https_proxy'] || env['HTTPS_PROXY'];
  if (!proxy) return undefined;
  const url = new URL(proxy.includes('://') ? proxy : `http://${proxy}`);
  return new ProxyAgent(url, env['no_proxy'] ?? env['NO_PROXY'] ?? '');
}

/** Whether `NO_PROXY` names a host: itself, a domain above it, a network that it is in, or `*`. */
export function bypassesProxy(host: string, noProxy: string): boolean {
  const names = noProxy.split(/[\s,]+/).filter((name) => name !== '');
  return names.some((name) => {
    const domain = name.replace(/^\*?\./, '').replace(/:\d+$/, '');
    return name === '*' || host === domain || host.endsWith(`.${domain}`) || isInNetwork(host, name);
  });
}

/** Whether a host is given as an IPv4 address of this network (CIDR). */
function isInNetwork(host: string, network: string): boolean {
  const [address = '', prefix = ''] = network.split('/');
  if (!isIPv4(host) || !isIPv4(address) || !/^([12]?\d|3[0-2])$/.test(prefix)) return false;
  const networks = new BlockList();
  networks.addSubnet(address, Number(prefix));
  return networks.check(host);
}

class ProxyAgent extends Agent {
  constructor(
    private readonly proxy: URL,
    private readonly noProxy: string,
  ) {
    super({ keepAlive: true, maxSockets: SOCKETS } satisfies AgentOptions);
  }

  override createConnection(options: ConnectionOptions, created?: Created): Duplex | null | undefined {
    const { host = 'localhost', port = 443 } = options;
    if (bypassesProxy(host, this.noProxy)) return super.createConnection(options, created);
    const { hostname, port: proxyPort, username, password } = this.proxy;
    const login = Buffer.from(`${decodeURIComponent(username)}:${decodeURIComponent(password)}`).toString('base64');
    const target = `${host}:${port}`;
    const asked = request({
      host: hostname,
      port: proxyPort || 80,
      method: 'CONNECT',
      path: target,
      headers: { host: target, ...(username && { 'proxy-authorization': `Basic ${login}` }) },
      agent: false,
    });
    const failed = (error: Error) => created?.(error, asked as unknown as Duplex);
    asked.once('error', failed);
    asked.once('connect', ({ statusCode }, socket) => {
      if (statusCode === 200) created?.(null, connect({ ...options, socket, servername: options.servername || host }));
      else {
        socket.destroy();
        failed(new Error(`the proxy ${hostname} refused a connection to ${target} with ${statusCode}`));
      }
    });
    asked.end();
    return undefined;
  }
}
