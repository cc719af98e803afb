import {
  type IdentityDocument,
  ipOf,
  isOwnTransit,
  METADATA_ADDRESS,
  type RuntimeConfiguration,
} from '../protocol/index.js';
import type { Node } from './node.js';

const LOOPBACK = ['localhost', '127.0.0.0/8'];

/**
 * Variables that make a program use the stack's proxy; none without one. What belongs to the cluster is always
 * excepted. Engines read the variables only when they start, so members that join later have to be covered by their
 * networks.
 */
export function proxyVariables(
  configuration: RuntimeConfiguration | null,
  { access }: Pick<IdentityDocument, 'access'>,
): Readonly<Record<string, string>> {
  if (!configuration?.proxy) return {};
  const { proxy, peers, balancer_address: balancer, seal, former_seal: former } = configuration;
  const seals = [seal, former].flatMap((one) =>
    one?.type === 'transit' && isOwnTransit(one) ? [new URL(one.address).hostname] : [],
  );
  const own = [
    ...LOOPBACK,
    METADATA_ADDRESS,
    ...(access ? [...access.members, ...access.balancers] : []),
    ...peers.map(({ address }) => ipOf(address)),
    ...(balancer === null ? [] : [balancer]),
    ...seals,
  ];
  return { HTTPS_PROXY: proxy.url, NO_PROXY: [...new Set([...own, ...proxy.except])].join(',') };
}

/** Makes the agent itself use the proxy from now on, for object storage and the services of a cloud. */
export function useProxy({ memory, identity }: Pick<Node, 'memory' | 'identity'>): void {
  const { HTTPS_PROXY, NO_PROXY } = proxyVariables(memory.get().configuration, identity);
  for (const [name, value] of Object.entries({ HTTPS_PROXY, NO_PROXY })) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
}
