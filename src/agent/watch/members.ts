import type { Health } from '../../engine/client/health.js';
import type { Leader } from '../../engine/client/leader.js';
import type { NodeClient } from '../../engine/client/node-client.js';
import { nodeAt } from '../../protocol/index.js';
import { briefly, type Node } from '../node.js';

/** What another member says of itself to everybody. */
export interface Heard {
  readonly address: string;
  readonly health: Health;
  readonly leader: Leader;
}

/** The engines of the other members. What is asked of them needs no token. */
export class OtherMembers {
  readonly #clients = new Map<string, NodeClient>();

  constructor(private readonly node: Pick<Node, 'engine' | 'identity' | 'memory'>) {}

  /**
   * The node that is the leader; null when none is found.
   *
   * @param named address that this node's own engine has for its leader, which is asked first
   */
  async leading(named: string): Promise<Heard | null> {
    const own = this.node.identity.address;
    const reported = named === '' ? own : nodeAt(named);
    const first = reported === own ? null : await this.ask(reported);
    if (first?.leader.is_self) return first;
    // The list is that of the last deploy: during a rollout another node may lead.
    const peers = this.node.memory.get().configuration?.peers ?? [];
    const others = peers.map(({ address }) => address).filter((address) => address !== own && address !== reported);
    const heard = await Promise.all(others.map((address) => this.ask(address)));
    return heard.find((one) => one?.leader.is_self) ?? null;
  }

  /** Null when the node does not answer, or is sealed. */
  async ask(address: string): Promise<Heard | null> {
    const client = this.#clients.get(address) ?? this.node.engine.at(address);
    this.#clients.set(address, client);
    try {
      const [health, leader] = await Promise.all([
        client.health(briefly(this.node)),
        client.leader(briefly(this.node)),
      ]);
      return { address, health, leader };
    } catch {
      // The CAs may have changed: the next poll makes a new client.
      this.#clients.delete(address);
      await client.close();
      return null;
    }
  }
}
