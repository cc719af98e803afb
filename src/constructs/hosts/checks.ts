import { isIPv4 } from 'node:net';
import { type Host, host, isWithin } from '../../schema/index.js';
import type { Entry } from '../entry.js';
import type { HostProps } from './props.js';

/** A host whose properties were checked. */
export interface CheckedHost extends Host {
  readonly zone: string;
  readonly nodeAddresses: readonly string[];
  readonly gateway: string | undefined;
}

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

/** @throws Error when the packet filter of a node would shut another node out */
export function assertAdmitted(hosts: readonly CheckedHost[], members: readonly string[]): void {
  const outside = hosts.flatMap(({ nodeAddresses }) => nodeAddresses).find((address) => !isWithin(address, members));
  if (outside === undefined) return;
  throw new Error(`members has to hold every node address, and ${outside} is in none of ${members.join(', ')}`);
}
