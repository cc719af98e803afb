// Compares a stack with the installation that it is to take over.
import { isIPv4 } from 'node:net';
import type { RaftServer } from '../../../cluster/index.js';
import { releaseName } from '../../../engine/index.js';
import { engineOptions, isWithin } from '../../../schema/index.js';
import { type Obstacle, obstaclesAmong } from '../compatibility.js';
import type { Discovery } from '../installation/read.js';
import { isLoopback } from '../installation/settings.js';
import type { PlannedStack } from './stack.js';

/** A server of the stack, and what runs there. */
export type Surveyed = PlannedStack['servers'][number] & { readonly found: Discovery | null };

/** Options of a seal that choose neither the key nor who gets its secret. */
const FREE = ['ca_cert', 'client_id', 'environment', 'lib'];

/** What clients or the running members would notice. */
export function stackObstacles(stack: PlannedStack, { installation, settings, seal }: Discovery): Obstacle[] {
  const { engine, api, certificate, clusterName } = installation;
  const ownName = stack.engine_options.cluster_name ?? stack.name;
  const keptName = engineOptions.safeParse({ cluster_name: clusterName }).data?.cluster_name ?? ownName;
  const wanted: Readonly<Record<string, string | undefined>> = stack.seal;
  const bare = (text = '') => text.replace(/\/$/, '');
  const differing = Object.keys(seal.options).filter(
    (name) => !FREE.includes(name) && bare(wanted[name]) !== bare(seal.options[name]),
  );
  const listener = stack.servers[0]?.listener;
  const hasTls = listener?.tls_cert_file !== null;
  const has = (name: string) => settings.get(`listener.tcp.${name}`) !== undefined;
  return obstaclesAmong([
    [
      releaseName(engine) !== releaseName(stack.engine),
      `it runs ${releaseName(engine)}, and the stack has ${releaseName(stack.engine)}`,
      `Set Engine.${engine.name}('${engine.version}'), and upgrade after the takeover.`,
    ],
    [
      installation.seal !== stack.seal.type,
      `it is sealed by ${installation.seal}, and the stack by ${stack.seal.type}`,
      'Give the stack the same seal, and migrate it after the takeover.',
    ],
    [
      installation.seal === stack.seal.type && differing.length > 0,
      `the stack's seal has another ${differing.join(', ')} than the servers`,
      'Specify the same key as their configuration.',
    ],
    [
      keptName !== ownName,
      `its metrics have the cluster name ${keptName}, and those of the nodes would have ${ownName}`,
      `Set the engine's option \`clusterName: ${JSON.stringify(keptName)}\`.`,
    ],
    [
      api.port !== stack.port,
      `its clients use port ${api.port}, and the stack has ${stack.port}`,
      `Set \`port: ${api.port}\`.`,
    ],
    [
      certificate !== null && (!hasTls || !listener),
      "its clients expect the servers' certificates, which the stack does not serve",
      `Set \`certificate: Certificate.onServers('${certificate?.certFile}', '${certificate?.keyFile}')\`.`,
    ],
    [
      certificate === null && (hasTls || (installation.isRemote && listener?.loopback === true)),
      'its clients connect without TLS, which the stack does not allow them',
      `Set \`certificate: Certificate.atProxy(URL${installation.isRemote ? ', { remote: true }' : ''})\`.`,
    ],
    [
      has('proxy_protocol_behavior') && !stack.engine_options.proxy_protocol,
      'its listener accepts the PROXY protocol, and the nodes would not',
      "List the proxy's addresses in the engine's option `proxyProtocol`.",
    ],
    [
      has('x_forwarded_for_authorized_addrs') && !stack.engine_options.forwarded_for,
      "it takes its clients' addresses from X-Forwarded-For, and the nodes would not",
      "List the proxy's addresses in the engine's option `forwardedFor`.",
    ],
  ]);
}

/** Whether the Raft members are exactly the installations, and the nodes can reach them. */
export function memberObstacles(servers: readonly Surveyed[], members: readonly RaftServer[]): Obstacle[] {
  const ids = servers.flatMap(({ found }) => found?.installation.nodeId ?? []);
  const unlisted = members.filter(({ id }) => !ids.includes(id));
  const strangers = ids.filter((id, at) => !members.some((member) => member.id === id) || ids.indexOf(id) < at);
  const hostOf = ({ address }: RaftServer) => address.replace(/:\d+$/, '');
  const local = members.filter((member) => isLoopback(hostOf(member)) || hostOf(member) === '0.0.0.0');
  const elsewhere = members.filter(
    (member) =>
      ![...unlisted, ...local].includes(member) &&
      isIPv4(hostOf(member)) &&
      !servers.some(({ ip }) => ip === hostOf(member)),
  );
  const named = (some: readonly RaftServer[]) => some.map(({ id, address }) => `${id} (${address})`).join(', ');
  return obstaclesAmong([
    [
      unlisted.length > 0,
      `its members ${named(unlisted)} run on none of the stack's servers`,
      'Add their servers to the stack, and start them. Remove a dead member with `vault operator raft remove-peer`.',
    ],
    [
      strangers.length > 0,
      `the nodes ${strangers.join(', ')} are not members of the same cluster as the others`,
      'Join them to it, or list only the servers of one cluster.',
    ],
    [
      local.length > 0,
      `other servers cannot connect to the Raft address of ${named(local)}`,
      "Give `cluster_addr` and the listener's `cluster_address` the server's own address, and record it with a raft/peers.json (docs/guides/existing-installations.md).",
    ],
    [
      elsewhere.length > 0,
      `its members ${named(elsewhere)} use other addresses than the nodes would`,
      'Set `privateAddress` of each host to the address of its member.',
    ],
  ]);
}

/** @param peers the addresses that have a connection to the clients' port */
export function clientObstacles({ admitted, servers }: PlannedStack, peers: readonly string[]): Obstacle[] {
  const remote = [...new Set(peers)].filter((peer) => !isLoopback(peer) && !servers.some(({ ip }) => ip === peer));
  const shutOut = remote.filter((peer) => isIPv4(peer) && !isWithin(peer, admitted));
  const ipv6 = remote.filter((peer) => !isIPv4(peer));
  return obstaclesAmong([
    [
      shutOut.length > 0,
      `the nodes would reject its clients ${shutOut.join(', ')}`,
      'Add their networks to `clients` of the platform.',
    ],
    [
      ipv6.length > 0,
      `its clients ${ipv6.join(', ')} use IPv6, and nodes serve only IPv4`,
      'Remove the AAAA records of its names, or put a proxy in front of it.',
    ],
  ]);
}
