import type { NetworkInterfaceInfo } from 'node:os';
import { asideFile, isWithin, MACHINE_LAYOUT, MACHINE_PROGRAM, type VirtualIp } from '../../protocol/index.js';

/** Milliseconds between the holder's announcements. Another node takes over after it has missed three. */
export const ANNOUNCEMENT_MS = 500;

/** Addresses by network card, as `os.networkInterfaces` returns them. */
type Cards = NodeJS.Dict<readonly Pick<NetworkInterfaceInfo, 'address' | 'family' | 'cidr'>[]>;

/**
 * The network card for the virtual address: the one whose network contains it, or else the one with the machine's own
 * address.
 *
 * @throws Error when the address is the machine's own, or no card has the machine's address yet
 */
export function cardFor(address: string, own: string, cards: Cards): string {
  const all = Object.entries(cards).flatMap(([label, addresses = []]) =>
    // A further address of a card may have a label, such as `eth0:1`.
    addresses.filter(({ family }) => family === 'IPv4').map((one) => ({ ...one, card: label.replace(/:.*/, '') })),
  );
  // An earlier keepalived may have left the address behind, always as a network of its own.
  const others = all.filter(({ cidr }) => cidr !== `${address}/32`);
  if (address === own || others.some((one) => one.address === address)) {
    throw new Error(`${address} is an address of this machine; a virtual IP address has to be one that no machine has`);
  }
  const home = others.find((one) => one.address === own);
  if (home === undefined) throw new Error(`no network card has this machine's address ${own}`);
  return ([home, ...others].find(({ cidr }) => cidr !== null && isWithin(address, [cidr])) ?? home).card;
}

/**
 * A node's priority, from 2 to 252. It decides how long the node waits before it takes a free address. Neighbouring
 * addresses get priorities far apart, so that two nodes rarely take it at the same moment.
 */
export function priorityOf(own: string): number {
  return 2 + ((Number(own.split('.')[3]) * 96) % 251);
}

/** The configuration of keepalived. It names no other node, so it stays the same while members come and go. */
export function keepalivedConfiguration({ address, router_id }: VirtualIp, own: string, card: string): string {
  return `global_defs {
  enable_script_security
  script_user nobody nogroup
}
vrrp_script ready {
  script "${MACHINE_PROGRAM}/ready ${own}"
  interval 1
  timeout 3
  fall 2
  rise 1
  init_fail
}
track_file aside {
  file "${asideFile(MACHINE_LAYOUT)}"
  weight 0
}
vrrp_instance entry {
  version 3
  interface ${card}
  # On whichever card they leave, announcements have to come from a member's address.
  mcast_src_ip ${own}
  virtual_router_id ${router_id}
  priority ${priorityOf(own)}
  advert_int ${ANNOUNCEMENT_MS / 1_000}
  # Every move breaks connections, so the address stays where it is while that node is ready.
  state BACKUP
  nopreempt
  # After a partition, neighbours may still send to a node that held the address meanwhile.
  garp_master_refresh 5
  virtual_ipaddress {
    ${address}/32
  }
  track_script {
    ready
  }
  track_file {
    aside
  }
}
`;
}
