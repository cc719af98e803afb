import type { Leader } from '../../engine/client/leader.js';
import { CERTIFICATE_MOUNT, isSecondary, nodeAt } from '../../protocol/index.js';
import { areQuorum, hasLogOf } from '../guard/members.js';
import { briefly, type Node } from '../node.js';
import type { OtherMembers } from './members.js';

/** Health codes of standbys. One that misses its leader answers 474. */
export const STANDBY_CODES = [429, 473, 474];

/** Each poll is in the engine's audit log. */
const READ_MS = 30_000;
/** After a failure: a node that has just been elected may not answer at once. */
const AGAIN_MS = 5_000;
const WITHIN = { deadlineMs: 2_000 };
/** Two moves of leadership within ten seconds leave a cluster without a leader. */
const LED_MS = 12_000;

/** Who could lead in place of this node. It is read while the node leads and its engine still answers. */
export class Succession {
  #voters: readonly string[] = [];
  #readAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly node: Pick<Node, 'engine' | 'identity' | 'memory'>,
    private readonly members: OtherMembers,
  ) {}

  /**
   * The addresses of the voters as they were read last, and as they were deployed. A sick leader cannot read them again,
   * and its last answer may be from the middle of a deploy.
   */
  get electorates(): readonly (readonly string[])[] {
    return [this.#voters, deployedVoters(this.node)];
  }

  /** Reads who votes, unless that was done a moment ago. Does nothing where a deploy has not allowed it yet. */
  async keepUpToDate(now: number): Promise<void> {
    if (Math.abs(now - this.#readAt) >= READ_MS) await this.#read(now);
  }

  /** @returns whether the engine answered */
  async #read(now: number): Promise<boolean> {
    this.#readAt = now;
    const engine = this.node.engine.asMember();
    try {
      const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login('agent', WITHIN);
      const servers = await engine.withToken(client_token).raft.configuration(WITHIN);
      this.#voters = servers.filter(({ voter }) => voter).map(({ address }) => nodeAt(address));
      return true;
    } catch {
      // The last answer holds: an engine whose disk or audit log fails gives no other.
      this.#readAt = now - READ_MS + AGAIN_MS;
      return false;
    } finally {
      await engine.close();
    }
  }

  /**
   * Whether this node may step down: the other voters are a quorum without it, serve, and have its log. They must also run
   * its version, because an upgrade moves leadership by itself.
   *
   * @param now milliseconds since the epoch
   */
  async mayHandOver({ active_time: since, raft_applied_index: index = 0 }: Leader, now: number): Promise<boolean> {
    if (since === undefined || now - Date.parse(since) < LED_MS) return false;
    const { version } = await this.node.engine.get().sealStatus(briefly(this.node));
    const electorates = (await this.#read(now)) ? [this.#voters] : this.electorates;
    const others = new Set(electorates.flat().filter((address) => address !== this.node.identity.address));
    const heard = await Promise.all([...others].map((address) => this.members.ask(address)));
    const able = heard
      .filter((one) => one !== null)
      .filter(({ health }) => health.body?.version === version && STANDBY_CODES.includes(health.code))
      .filter(({ leader }) => hasLogOf(leader.raft_applied_index, index))
      .map(({ address }) => address);
    return electorates.some((voters) => areQuorum(able, voters));
  }
}

/** The addresses of the voters that the last deploy wanted. Nodes of another site do not vote. */
export function deployedVoters({ identity, memory }: Pick<Node, 'identity' | 'memory'>): readonly string[] {
  const peers = memory.get().configuration?.peers ?? [];
  const isHere = (id: string) => isSecondary(id) === isSecondary(identity.machine_id);
  return peers.filter(({ id }) => isHere(id)).map(({ address }) => address);
}
