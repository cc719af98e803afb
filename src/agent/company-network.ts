// How the agent and its engine use the stack's proxy and CAs.
import { trustCas } from '../lib/trusted-cas.js';
import {
  type IdentityDocument,
  ipOf,
  isOwnTransit,
  type RuntimeConfiguration,
  variablesOfProxy,
} from '../protocol/index.js';
import type { Node } from './node.js';

type Variables = Readonly<Record<string, string>>;

/**
 * Variables that make a program use the stack's proxy; none without one. What belongs to the cluster is always
 * excepted. Engines read the variables only when they start, so members that join later have to be covered by their
 * networks.
 */
export function proxyVariables(
  configuration: RuntimeConfiguration | null,
  { access }: Pick<IdentityDocument, 'access'>,
): Variables {
  if (!configuration?.proxy) return {};
  const { proxy, peers, balancer_address: balancer, seal, former_seal: former } = configuration;
  const seals = [seal, former].flatMap((one) =>
    one?.type === 'transit' && isOwnTransit(one) ? [new URL(one.address).hostname] : [],
  );
  return variablesOfProxy(proxy, [
    ...(access ? [...access.members, ...access.balancers] : []),
    ...peers.map(({ address }) => ipOf(address)),
    ...(balancer === null ? [] : [balancer]),
    ...seals,
  ]);
}

/** The proxy and the CAs, for an engine. In addition to `SSL_CERT_FILE`, Go reads the system's directories of CAs. */
export function engineVariables({ memory, identity, home }: Pick<Node, 'memory' | 'identity' | 'home'>): Variables {
  const { configuration } = memory.get();
  const cas = configuration?.ca_certificates && { SSL_CERT_FILE: home.tls.companyCa };
  return { ...proxyVariables(configuration, identity), ...cas };
}

/** Makes the agent itself use both from now on, for object storage, log servers and the services of a cloud. */
export function useCompanyNetwork({ memory, identity }: Pick<Node, 'memory' | 'identity'>): void {
  const { configuration } = memory.get();
  trustCas(configuration?.ca_certificates);
  const { HTTPS_PROXY, NO_PROXY } = proxyVariables(configuration, identity);
  for (const [name, value] of Object.entries({ HTTPS_PROXY, NO_PROXY })) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
}
