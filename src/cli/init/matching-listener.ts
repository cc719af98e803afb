// How clients reach an existing installation, in the terms of a stack: certificate, names, redirects and networks.
import type { Installation } from '../../operations/adopt/installation/installation.js';
import { isLoopback } from '../../operations/adopt/installation/settings.js';
import { isWithin, PRIVATE_NETWORKS, serverName } from '../../schema/index.js';
import { firewallAccess, type GuardedServer } from './firewall-access.js';
import { propertiesOf, sourceOf } from './source.js';

const ROOTS = 'stacks/ca.pem';

/** A server of `--hosts`. */
export interface ListedServer extends GuardedServer {
  readonly address: string;
  /** The IP address of its `api_addr` on this workstation, if it has one. */
  readonly advertised: string | undefined;
}

/** @param first stands for all servers, where they agree */
export function matchingListener(servers: readonly ListedServer[], first: Installation) {
  const parts = first.certificate ? withTls(servers, first.certificate) : withoutTls(servers, first);
  const usual = isWithin(first.api.host, PRIVATE_NETWORKS) ? PRIVATE_NETWORKS : ['0.0.0.0/0'];
  const { lines = accessOf(first), todo = [] } = (first.isRemote && firewallAccess(servers, usual)) || {};
  return { ...parts, platform: lines, todo: [...parts.todo, ...todo] };
}

function withTls(servers: readonly ListedServer[], { certFile, keyFile }: NonNullable<Installation['certificate']>) {
  const certificates = servers.flatMap(({ found }) => found?.installation.certificate ?? []);
  const balancer = servers.map((server) => balancerOf(server, servers)).find(Boolean);
  const candidates = [...(balancer ? [new URL(balancer).hostname] : []), ...certificates.flatMap(({ names }) => names)];
  const isOfServer = (name: string) =>
    servers.some((server) => name === server.own || name === ownNameOf(server, servers));
  const names = [...new Set(candidates.filter(isUsable))].filter(
    (name) => !isOfServer(name) && certificates.every((one) => covers(one.names, name)),
  );
  const roots = certificates.every(({ root }) => root)
    ? [...new Set(certificates.map(({ root }) => root))].join('')
    : '';
  const hosts = servers.map((server) => {
    const certificate = server.found?.installation.certificate;
    if (!certificate) return { apiAddress: balancer };
    const ofCertificate = certificate.names.filter(isUsable);
    const at = [ownNameOf(server, servers), server.own, server.address].find(
      (one) => one && covers(certificate.names, one),
    );
    // A name of all servers leads to any agent, which waits until its engine can forward.
    const apiAddress =
      balancerOf(server, servers) ?? at ?? ofCertificate.find((one) => !names.includes(one)) ?? names[0];
    return {
      ...(certificate.certFile !== certFile && { tlsCertFile: certificate.certFile }),
      ...(certificate.keyFile !== keyFile && { tlsKeyFile: certificate.keyFile }),
      ...(apiAddress !== server.own && { apiAddress }),
    };
  });
  const args = [certFile, keyFile, ...(roots ? [{ roots: ROOTS }] : [])].map(sourceOf);
  const needed = (own: string) => [...names, ...(balancer && names.length > 0 ? [] : [own])].join(', ');
  return {
    hosts,
    cluster: [
      '// Each server keeps its own certificate, and whatever renews it.',
      `certificate: Certificate.onServers(${args.join(', ')}),`,
      ...(names.length > 0 ? propertiesOf({ names }) : []),
    ],
    files: roots ? { [ROOTS]: roots } : {},
    todo: servers.flatMap(({ address, own, found }) =>
      found ? [] : `on ${address}, put a certificate for ${needed(own)} into ${certFile}, and its key into ${keyFile}`,
    ),
  };
}

function withoutTls(servers: readonly ListedServer[], { api, isRemote }: Installation) {
  const proxy = servers.map((server) => balancerOf(server, servers)).find(Boolean);
  const urls = servers.map(
    ({ found, own }) => found?.installation.apiAddr ?? proxy ?? `http://${isRemote ? own : api.host}:${api.port}`,
  );
  const url = proxy ?? urls[0];
  return {
    hosts: urls.map((apiAddress) => (apiAddress === url ? {} : { apiAddress })),
    cluster: [
      "// The servers' listeners have no TLS. This is the URL that clients use.",
      `certificate: Certificate.atProxy(${[url, ...(isRemote ? [{ remote: true }] : [])].map(sourceOf).join(', ')}),`,
    ],
    files: {},
    todo: [],
  };
}

/** Its `api_addr`, if that leads to a proxy or load balancer instead of its own listener. */
function balancerOf({ found, own, advertised = own }: ListedServer, all: readonly ListedServer[]): string | undefined {
  if (!found?.installation.apiAddr) return undefined;
  const { apiAddr, api } = found.installation;
  const { hostname } = new URL(apiAddr);
  const isShared = all.filter((one) => one.found?.installation.apiAddr === apiAddr).length > 1;
  const isListener = apiAddr === new URL(`${api.tls ? 'https' : 'http'}://${hostname}:${api.port}`).origin;
  return isUsable(hostname) && (isShared || !isListener || advertised !== own) ? apiAddr : undefined;
}

function ownNameOf(server: ListedServer, all: readonly ListedServer[]): string | undefined {
  const url = server.found?.installation.apiAddr;
  return url && !balancerOf(server, all) ? [new URL(url).hostname].find(isUsable) : undefined;
}

const isUsable = (name: string) => serverName.safeParse(name).success && !isLoopback(name) && name !== '0.0.0.0';
const covers = (names: readonly string[], name: string) =>
  names.includes(name) || names.includes(name.replace(/^[^.]+/, '*'));

/** A node takes the port on all addresses of its server, so its filter has to do what the listener's address did. */
function accessOf({ api: { host }, isRemote }: Installation): string[] {
  if (!isRemote) {
    const local = ['127.0.0.0/8'];
    return ['// The existing listener is on loopback.', ...propertiesOf({ clients: local, operators: local })];
  }
  if (isWithin(host, PRIVATE_NETWORKS)) {
    const comment = '// The existing listener has a private address. Add any other networks that are routed to it.';
    return [comment, ...propertiesOf({ clients: PRIVATE_NETWORKS })];
  }
  return [
    '// The existing listener admits every address. Narrow this to the networks of your clients.',
    "clients: ['0.0.0.0/0'],",
  ];
}
