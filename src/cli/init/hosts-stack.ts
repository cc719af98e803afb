import { lookup } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { architectureOfProcessor } from '../../drivers/index.js';
import { isWithin, PRIVATE_NETWORKS, QuorateError, serverName } from '../../schema/index.js';
import { firewallAccess } from './firewall-access.js';
import { type Match, matchOf } from './matching-stack.js';
import { indented, type ProdParts } from './prod-stack.js';
import { isUsable, ownAddressOf, type Server } from './servers.js';
import { propertiesOf, sourceOf } from './source.js';

/** The IPv4 address of a name on this workstation; undefined if it has none, as most aliases. */
type Resolver = (name: string) => Promise<string | undefined>;

const systemResolver: Resolver = (name) =>
  lookup(name, 4).then(
    ({ address }) => address,
    () => undefined,
  );

/**
 * The production stack for these servers. It matches the Vault or OpenBao that they run, if any.
 *
 * @param setUp further options of the platform
 * @throws QuorateError `QRT-HOST-LIST` when they cannot form a cluster; also that of {@link matchOf}
 */
export async function hostsStack(
  servers: readonly Server[],
  resolve: Resolver = systemResolver,
  setUp: readonly string[] = [],
): Promise<ProdParts & { readonly match: Match | undefined }> {
  assertDistinct(servers);
  const architecture = architectureOf(servers);
  const names = (await Promise.all(servers.map((server) => namesOf(server, resolve)))).flat();
  const all = await Promise.all(servers.map((server) => listed(server, resolve)));
  const match = matchOf(all);
  const ofNewCluster = [
    '// Further DNS names and IPv4 addresses at which clients reach the nodes; the certificates carry them.',
    names.length > 0 ? `names: ${sourceOf(names)},` : "// names: ['vault.example.com'],",
  ];
  const options = [
    ...(architecture === 'arm64' ? ["architecture: 'arm64',"] : []),
    ...(match?.platform ?? [
      ...(firewallAccess(all, PRIVATE_NETWORKS)?.lines ?? accessOf(servers)),
      '// Clients use port 8200 of any server. For a load balancer or one DNS name, import Entry and add:',
      "// entry: Entry.at('vault.example.com'),",
    ]),
    ...setUp,
  ];
  return {
    summary: [
      'Production on existing servers, with one node on each.',
      match
        ? 'Take over the running cluster with `npx quorate adopt prod --in-place`.'
        : 'Deploy it with `npx quorate deploy prod`.',
    ],
    match,
    engine: match?.engine,
    constants: `/** The servers, as \`ssh\` reaches them. A deploy accepts no other host key than \`hostKey\`. */
const SERVERS = [
${indented(servers.map((server, at) => entryOf(server, match?.hosts[at])).join('\n'), 2)}
];`,
    properties: `platform: Platform.hosts(SERVERS, {
${indented(options.join('\n'), 2)}
}),
${(match?.cluster ?? ofNewCluster).join('\n')}`,
    peerSeal: !match,
    nodes: servers.length,
  };
}

async function listed(server: Server, resolve: Resolver) {
  const { host, found, firewall } = server;
  const url = found?.installation.apiAddr;
  const advertised = url ? await resolve(new URL(url).hostname) : undefined;
  return { address: host.address, own: ownAddressOf(server), found, firewall, advertised };
}

function entryOf(server: Server, more: object = {}): string {
  const { address, user, port, host_key: hostKey } = server.host;
  const own = ownAddressOf(server);
  const lines = [
    `address: ${sourceOf(address)},`,
    ...(own === address ? [] : [`privateAddress: ${sourceOf(own)}, // where the other servers reach it`]),
    ...(user === null ? [] : [`user: ${sourceOf(user)},`]),
    ...(port === null ? [] : [`port: ${port},`]),
    `hostKey: ${sourceOf(hostKey)},`,
    ...propertiesOf(more),
  ];
  return `{\n${indented(lines.join('\n'), 2)}\n},`;
}

/** The address in the list, if clients may use it too and certificates would not carry it anyway. */
async function namesOf(server: Server, resolve: Resolver): Promise<readonly string[]> {
  const { address } = server.host;
  if (address === ownAddressOf(server) || !serverName.safeParse(address).success) return [];
  return isUsable(isIPv4(address) ? address : await resolve(address)) ? [address] : [];
}

/** Nothing if the default, the private networks, fits. */
function accessOf(servers: readonly Server[]): readonly string[] {
  const isPublic = (address: string) => isUsable(address) && !isWithin(address, PRIVATE_NETWORKS);
  const operators = [...new Set(servers.map(({ connection }) => connection.client))].filter(isPublic);
  if (operators.length === 0 && !servers.map(ownAddressOf).some(isPublic)) return [];
  const networks = sourceOf([...PRIVATE_NETWORKS, ...operators.map((address) => `${address}/32`)]);
  return [
    operators.length > 0
      ? '// Who may connect: the private networks, and the address from which your SSH login came.'
      : '// Who may connect: only the private networks, although the servers have public addresses.',
    '// Add the networks of your clients and colleagues.',
    `clients: ${networks},`,
    `operators: ${networks},`,
  ];
}

function assertDistinct(servers: readonly Server[]): void {
  for (const [index, server] of servers.entries()) {
    for (const other of servers.slice(0, index)) {
      const both = `${other.host.address} and ${server.host.address}`;
      // Containers of one host may share a boot id. A server's other addresses may change between two logins.
      if (other.bootId === server.bootId && other.assigned.includes(ownAddressOf(server)))
        throw new QuorateError('QRT-HOST-LIST', `${both} are the same server`, 'List each server once.');
      if (ownAddressOf(other) !== ownAddressOf(server)) continue;
      throw new QuorateError(
        'QRT-HOST-LIST',
        `${both} both have the address ${ownAddressOf(server)}, so they cannot reach each other there`,
        'List them by their addresses in a network that they share.',
      );
    }
  }
}

function architectureOf(servers: readonly Server[]): string {
  const [only, ...others] = new Set(servers.map(({ processor }) => architectureOfProcessor(processor)));
  if (only !== undefined && others.length === 0) return only;
  throw new QuorateError(
    'QRT-HOST-LIST',
    `the servers must all be x86_64 or all be aarch64: ${servers.map(({ host, processor }) => `${host.address} is ${processor}`).join(', ')}`,
    'List servers of one of these architectures.',
  );
}
