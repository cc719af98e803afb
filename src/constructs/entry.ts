import { type IdentitySeed, PORTS, serverName, VIRTUAL_IP_PACKAGE, virtualIp } from '../schema/index.js';
import type { PlacementRequest } from './placement.js';

/** Properties of a virtual IP address. */
export interface VirtualIpProps {
  /**
   * VRRP's virtual router id, from 1 to 255. No other cluster or router on the same link may have it. A change replaces
   * the machines.
   * @default the last octet of the address, or 255 if that is 0
   */
  readonly routerId?: number;
}

/**
 * The client endpoint of a cluster whose platform has no load balancer.
 *
 * @example
 * Entry.at('vault.example.com');
 * Entry.virtualIp('10.0.0.10');
 */
export class Entry {
  private constructor(
    /** DNS name or IPv4 address. Every node's certificate carries it. */
    readonly address: string,
    /**
     * Debian packages that machines need for it.
     * @internal
     */
    readonly packages: readonly string[],
    private readonly routerId?: number,
  ) {}

  /**
   * Your load balancer, or a DNS name of the nodes.
   *
   * @throws Error unless it is a DNS name in lower case or an IPv4 address
   */
  static at(address: string): Entry {
    if (serverName.safeParse(address).success) return new Entry(address, []);
    throw new Error(
      `An entry (the clients' endpoint) is a DNS name in lower case or an IPv4 address, without scheme and port, for example 'vault.example.com'; received '${address}'`,
    );
  }

  /**
   * A free address of the machines' network, which keepalived keeps on one node that is ready. All machines must be
   * on one link that carries VRRP; networks of public clouds do not. A change of the address, of the cluster's `port`,
   * or of whether it has a `certificate` replaces the machines.
   *
   * @throws Error unless it is an IPv4 address that a machine can have, or when the router id is out of range
   */
  static virtualIp(address: string, props: VirtualIpProps = {}): Entry {
    if (!virtualIp.shape.address.safeParse(address).success) {
      throw new Error(
        `A virtual IP address is a free IPv4 address of the machines' network, without prefix length and port, for example '10.0.0.10'; received '${address}'`,
      );
    }
    const { routerId = Number(address.split('.')[3]) || 255 } = props;
    if (virtualIp.shape.router_id.safeParse(routerId).success)
      return new Entry(address, [VIRTUAL_IP_PACKAGE], routerId);
    throw new Error(`A routerId is a whole number from 1 to 255, received ${routerId}`);
  }

  /**
   * What the machines of this cluster have to know of it when they boot; a change replaces them.
   * @internal
   */
  seedFor({ port, isNamed }: Pick<PlacementRequest, 'port' | 'isNamed'>): Pick<IdentitySeed, 'virtual_ip'> {
    const { address, routerId } = this;
    if (routerId === undefined) return {};
    return { virtual_ip: { address, router_id: routerId, port, node_port: isNamed ? PORTS.named : PORTS.api } };
  }
}
