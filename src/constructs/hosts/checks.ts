import { isIPv4 } from 'node:net';
import { BLOCK_PORTS, blocksOn, type Host, hasPortBlock, host, ipOf, isWithin, PORTS } from '../../schema/index.js';
import { Entry } from '../entry.js';
import type { PlacementRequest } from '../placement.js';
import type { HostProps } from './props.js';
import type { ListenerProps } from './server-files.js';

/** A host whose properties were checked. */
export interface CheckedHost extends Host {
  readonly zone: string;
  /** IP addresses, or the server's own with each block of ports. */
  readonly nodeAddresses: readonly string[];
  readonly gateway: string | undefined;
  readonly props: ListenerProps;
}

const NAMES: Readonly<Record<string, string>> = { host_key: 'hostKey', identity_file: 'identityFile' };

/** @throws Error when a property is wrong, or an address is named twice */
export function checkedHosts(hosts: readonly HostProps[], entry: Entry | undefined): readonly CheckedHost[] {
  if (!Array.isArray(hosts) || hosts.length === 0) {
    throw new Error(`Platform.hosts takes a list with one host for each node, received ${JSON.stringify(hosts)}`);
  }
  const own = hosts.filter(({ nodeAddresses }) => nodeAddresses === undefined);
  if (own.length > 0 && own.length < hosts.length) {
    throw new Error(`Either all hosts have nodeAddresses or none, and ${own[0].address} has none`);
  }
  if ((own.length === 0 || entry !== undefined) && !(entry instanceof Entry)) {
    throw new Error(
      "Platform.hosts needs an endpoint for clients, for example { entry: Entry.at('vault.example.com') }",
    );
  }
  const virtual = entry?.packages.length ? [entry.address] : [];
  if (own.length > 0 && virtual.length > 0) {
    throw new Error(
      'Entry.virtualIp needs hosts with nodeAddresses, because nothing is installed on a server. If you run keepalived on the servers, specify its address with Entry.at',
    );
  }
  const checked = hosts.map(checkedHost);
  const all = [...checked.flatMap(addressesOf), ...virtual];
  const twice = all.find((address, index) => all.includes(address, index + 1));
  if (twice === undefined) return checked;
  throw new Error(`Every host and every node needs its own address, received ${twice} twice`);
}

function addressesOf({ address, nodeAddresses }: CheckedHost): readonly string[] {
  const all = [address, ...nodeAddresses.map(ipOf)];
  return nodeAddresses.some(hasPortBlock) ? [...new Set(all)] : all;
}

/** @throws Error when a property of the login is wrong */
export function checkedLogin({ address, nodeAddresses, ...login }: HostProps): Host {
  // Stacks with nodeAddresses were released with these defaults.
  const usual = nodeAddresses === undefined ? { user: null, port: null } : { user: 'root', port: 22 };
  const { user = usual.user, port = usual.port, hostKey, identityFile = null } = login;
  const given = { address, user, port, host_key: hostKey?.trim() ?? null, identity_file: identityFile };
  const { data, error } = host.safeParse(given);
  if (data) return data;
  const wrong = error.issues.map(
    ({ path: [name = ''], message }) => `${NAMES[String(name)] ?? String(name)}: ${message}`,
  );
  throw new Error(`The host ${address} has an invalid ${wrong.join('; ')}`);
}

function checkedHost(props: HostProps): CheckedHost {
  const { address, zone = address, privateAddress, nodeAddresses, gateway } = props;
  const data = checkedLogin(props);
  if (nodeAddresses === undefined)
    return { ...data, zone, nodeAddresses: blocksOn(ownAddressOf(props)), gateway: undefined, props };
  if (privateAddress !== undefined)
    throw new Error(`The host ${address} has nodeAddresses, so it needs no privateAddress`);
  if (!Array.isArray(nodeAddresses) || nodeAddresses.length === 0 || !nodeAddresses.every((one) => isIPv4(one))) {
    throw new Error(
      `The host ${address} needs nodeAddresses: one or two unused IPv4 addresses of its subnet, for example ['10.0.0.21', '10.0.0.31']; received ${JSON.stringify(nodeAddresses)}`,
    );
  }
  if (gateway !== undefined && !isIPv4(gateway)) {
    throw new Error(`The gateway of the host ${address} is an IPv4 address, received '${gateway}'`);
  }
  return { ...data, zone, nodeAddresses, gateway, props };
}

function ownAddressOf({ address, privateAddress = address, gateway }: HostProps): string {
  if (gateway !== undefined) throw new Error(`The host ${address} has no nodeAddresses, so it needs no gateway`);
  if (isIPv4(privateAddress) && !/^(0|127)\./.test(privateAddress)) return privateAddress;
  throw new Error(
    `The host ${address} needs a privateAddress: the IPv4 address at which the other servers reach it, for example '10.0.0.11'; received '${privateAddress}'`,
  );
}

/** @throws Error when the packet filter of a node would shut another node out */
export function assertAdmitted(hosts: readonly CheckedHost[], members: readonly string[]): void {
  const outside = hosts.flatMap(({ nodeAddresses }) => nodeAddresses).find((address) => !isWithin(address, members));
  if (outside === undefined) return;
  throw new Error(`members has to hold every node address, and ${outside} is in none of ${members.join(', ')}`);
}

/** @throws Error when the stack asks for what only a container can have, or for a port that nodes use */
export function assertServicesFit({ image, port }: PlacementRequest): void {
  if (image.base || image.provision) {
    throw new Error(
      "`image.base` and `image.provision` need hosts with nodeAddresses: a node on the server's own address has no operating system of its own",
    );
  }
  if (port === PORTS.probe || (port >= BLOCK_PORTS.first && port <= BLOCK_PORTS.last)) {
    throw new Error(
      `Nodes use the ports ${PORTS.probe} and ${BLOCK_PORTS.first} to ${BLOCK_PORTS.last}: choose another \`port\` than ${port}`,
    );
  }
}
