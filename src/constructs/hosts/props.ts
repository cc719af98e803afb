import { BlockList, isIPv4 } from 'node:net';
import * as z from 'zod';
import { type Host, host } from '../../schema/index.js';
import type { Entry } from '../entry.js';

/** A server that exists: Linux with systemd, and an SSH login that is root or may use `sudo` without a password. */
export interface HostProps {
  /** IPv4 address or DNS name at which deploys reach its SSH server. A change replaces its node. */
  readonly address: string;
  /**
   * Rack, room or site: what fails together.
   * @default its address
   */
  readonly zone?: string;
  /**
   * Unused IPv4 addresses in a subnet of the server, one of which its node takes. With two, a new node runs beside the
   * old one. With one, nodes are replaced one after the other, and a cluster of three can bear no loss meanwhile.
   */
  readonly nodeAddresses: readonly string[];
  /**
   * Its public SSH host key, the line in `/etc/ssh/ssh_host_ed25519_key.pub`. A server that shows another gets nothing.
   * @default its Ed25519 key in `~/.ssh/known_hosts` or `/etc/ssh/ssh_known_hosts`; without one the deploy fails
   */
  readonly hostKey?: string;
  /** @default 'root' */
  readonly user?: string;
  /** Port of its SSH server. @default 22 */
  readonly port?: number;
  /**
   * File with the private key of the login, relative to the project or to `~/`. Only its name is in the state.
   * @default `id_ed25519`, `id_ecdsa` and `id_rsa` in `~/.ssh`. The keys of the SSH agent are tried in any case
   */
  readonly identityFile?: string;
  /**
   * Default gateway of its node. A change replaces the node.
   * @default that of the server, if it is on the interface of `nodeAddresses`; else none
   */
  readonly gateway?: string;
}

/** Properties of a platform of servers that exist. A change of any of them replaces the nodes, except for `Entry.at`. */
export interface HostsPlatformProps {
  /** How clients reach the cluster. */
  readonly entry: Entry;
  /**
   * Networks (CIDR) from which deploys and commands reach the nodes.
   * @default the private networks 10.0.0.0/8, 172.16.0.0/12 and 192.168.0.0/16
   */
  readonly operators?: readonly string[];
  /**
   * Networks (CIDR) from which clients and load balancers reach the nodes.
   * @default the private networks
   */
  readonly clients?: readonly string[];
  /**
   * Networks (CIDR) from which nodes accept other nodes. Add a new network in a deploy before that of its first host.
   * @default the /24 of every node address
   */
  readonly members?: readonly string[];
  /** Processor architecture of the servers. @default 'amd64' */
  readonly architecture?: 'amd64' | 'arm64';
}

/** A host whose properties were checked. */
export interface CheckedHost extends Host {
  readonly zone: string;
  readonly nodeAddresses: readonly string[];
  readonly gateway: string | undefined;
}

const PRIVATE = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'];
const NAMES: Readonly<Record<string, string>> = { host_key: 'hostKey', identity_file: 'identityFile' };

/** @throws Error when a property is wrong, or an address is named twice */
export function checkedHosts(hosts: readonly HostProps[], entry: Entry): readonly CheckedHost[] {
  if (!Array.isArray(hosts) || hosts.length === 0) {
    throw new Error(`Platform.hosts takes a list with one host for each node, received ${JSON.stringify(hosts)}`);
  }
  const checked = hosts.map(checkedHost);
  const all = [entry.address, ...checked.flatMap(({ address, nodeAddresses }) => [address, ...nodeAddresses])];
  const twice = all.find((address, index) => all.indexOf(address, index + 1) > 0 && index > 0);
  const isShared = entry.packages.length > 0 && all.lastIndexOf(entry.address) > 0;
  if (twice === undefined && !isShared) return checked;
  throw new Error(`Every host and every node has an address of its own, received ${twice ?? entry.address} twice`);
}

function checkedHost({ address, zone = address, nodeAddresses, gateway, ...login }: HostProps): CheckedHost {
  const { user = 'root', port = 22, hostKey, identityFile = null } = login;
  const given = { address, user, port, host_key: hostKey?.trim() ?? null, identity_file: identityFile };
  const { data, error } = host.safeParse(given);
  if (error) {
    const wrong = error.issues.map(
      ({ path: [name = ''], message }) => `${NAMES[String(name)] ?? String(name)}: ${message}`,
    );
    throw new Error(`The host ${address} has a wrong ${wrong.join('; ')}`);
  }
  if (!Array.isArray(nodeAddresses) || nodeAddresses.length === 0 || !nodeAddresses.every((one) => isIPv4(one))) {
    throw new Error(
      `The host ${address} needs nodeAddresses: one or two unused IPv4 addresses of its subnet, for example ['10.0.0.21', '10.0.0.31']; received ${JSON.stringify(nodeAddresses)}`,
    );
  }
  if (gateway !== undefined && !isIPv4(gateway)) {
    throw new Error(`The gateway of the host ${address} is an IPv4 address, received '${gateway}'`);
  }
  return { ...data, zone, nodeAddresses, gateway };
}

/** The networks that the packet filter of a node lets in. @throws Error when one is no CIDR, or leaves a node out */
export function accessOf(hosts: readonly CheckedHost[], props: HostsPlatformProps) {
  const addresses = hosts.flatMap(({ nodeAddresses }) => nodeAddresses);
  const around = [...new Set(addresses.map((address) => address.replace(/\d+$/, '0/24')))].sort();
  const { operators = PRIVATE, clients = PRIVATE, members = around } = props;
  for (const [name, networks] of Object.entries({ operators, clients, members })) {
    if (z.array(z.cidrv4()).min(1).safeParse(networks).success) continue;
    throw new Error(`${name} lists networks like 10.1.0.0/16, received ${JSON.stringify(networks)}`);
  }
  const admitted = new BlockList();
  for (const [first = '', length] of members.map((network) => network.split('/')))
    admitted.addSubnet(first, Number(length));
  const outside = addresses.find((address) => !admitted.check(address));
  if (outside === undefined) return { operators, members, balancers: clients };
  throw new Error(`members has to hold every node address, and ${outside} is in none of ${members.join(', ')}`);
}
