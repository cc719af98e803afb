import { type IdentityDocument, PORTS, type VirtualIp } from '../../protocol/index.js';

/** The table of the machine's packet filter. */
export const TABLE = 'inet quorate';
/** VRRP's protocol number and multicast group (RFC 5798, section 5.1.1). */
const VRRP = 'ip protocol 112 ip daddr 224.0.0.18';

/**
 * Commands of `nft` that pass connections for another address to a listener on the machine's own. Only the destination
 * changes: the engine sees who the client is, and the rules for that listener say who may connect. The address need not
 * be on a network card, so this also serves a load balancer that passes packets on unchanged.
 */
function forwardingRules({ address, port, node_port }: Omit<VirtualIp, 'router_id'>, own: string): string[] {
  return [
    `add chain ${TABLE} entry { type nat hook prerouting priority -100; }`,
    `add rule ${TABLE} entry ip daddr ${address} tcp dport ${port} dnat ip to ${own}:${node_port}`,
    // The SSH server listens on every address.
    `insert rule ${TABLE} input ip daddr ${address} meta l4proto tcp drop`,
  ];
}

/** Commands of `nft` for a machine that may hold a virtual IP address. VRRP has no authentication: only members count. */
export function virtualIpRules(virtualIp: VirtualIp, own: string): string[] {
  // An announcement has its first address 64 bits after its start. Those of other clusters stay out, whatever their id.
  const ours = `@th,64,32 0x${Buffer.from(virtualIp.address.split('.').map(Number)).toString('hex')}`;
  return [...forwardingRules(virtualIp, own), `add rule ${TABLE} input ip saddr @members ${VRRP} ${ours} accept`];
}

/** Commands of `nft` for the load balancer of a cloud. If it passes packets on, its health checks have its address, too. */
export function balancerRules({ balancer, address: own }: Pick<IdentityDocument, 'balancer' | 'address'>): string[] {
  if (!balancer) return [];
  const { checks, passes } = balancer;
  const check = `ip saddr { ${checks.join(', ')} } tcp dport ${PORTS.probe}`;
  const admitted = `add rule ${TABLE} input ${check} accept`;
  if (!passes) return [admitted];
  return [
    admitted,
    ...forwardingRules(passes, own),
    `insert rule ${TABLE} entry ip daddr ${passes.address} ${check} dnat ip to ${own}`,
  ];
}
