import { type IdentitySeed, serverName } from '../schema/index.js';

/**
 * How clients reach a cluster whose platform has no load balancer of its own.
 *
 * @example
 * Entry.at('vault.example.com');
 */
export class Entry {
  private constructor(
    /** DNS name or IPv4 address. Every node's certificate carries it. */
    readonly address: string,
    /**
     * What machines have to know of it when they boot; a change replaces them.
     * @internal
     */
    readonly seed: Partial<IdentitySeed>,
    /**
     * Debian packages that machines need for it.
     * @internal
     */
    readonly packages: readonly string[],
  ) {}

  /**
   * A load balancer or a DNS name of your own that leads to the nodes.
   *
   * @throws Error unless it is a DNS name in lower case or an IPv4 address
   */
  static at(address: string): Entry {
    if (serverName.safeParse(address).success) return new Entry(address, {}, []);
    throw new Error(
      `An entry is a DNS name in lower case or an IPv4 address, without scheme and port, for example 'vault.example.com'; received '${address}'`,
    );
  }
}
