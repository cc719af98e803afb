import type { Leader } from '../../engine/client/leader.js';
import { CERTIFICATE_MOUNT, isSecondary, nodeAt } from '../../protocol/index.js';
import { briefly, type Node } from '../node.js';
import type { OtherMembers } from './members.js';

/** Entries that a voter may lack and lead all the same: it has them before it is elected. */
const SLACK_ENTRIES = 100;
/** Health codes of standbys. One that misses its leader answers 474. */
const STANDBY = [429, 473, 474];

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

  /** Addresses of all voters; empty before they were read. */
  get voters(): readonly string[] {
    return this.#voters;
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
   * Whether this node may give up leadership: the other voters are a quorum without it, serve, and have its log. They
   * must also run its version, because an upgrade moves leadership by itself.
   *
   * @param now milliseconds since the epoch
   */
  async mayHandOver({ active_time: since, raft_applied_index: index = 0 }: Leader, now: number): Promise<boolean> {
    if (since === undefined || now - Date.parse(since) < LED_MS) return false;
    const { version } = await this.node.engine.get().sealStatus(briefly(this.node));
    // An answer that cannot be renewed may be from the middle of a deploy, and would keep this node the leader forever.
    const electorates = (await this.#read(now)) ? [this.#voters] : [this.#voters, this.#deployed];
    const heard = await Promise.all(this.#others.map((address) => this.members.ask(address)));
    const able = heard
      .filter((one) => one !== null)
      .filter(({ health }) => health.body?.version === version)
      .filter(({ health, leader }) => isAbleToLead(health.code, leader.raft_applied_index, index))
      .map(({ address }) => address);
    return electorates.some((voters) => areQuorum(voters.filter((one) => able.includes(one)).length, voters.length));
  }

  /** Whether the agent of another node finds nothing wrong with its node. */
  async isAnyReady(): Promise<boolean> {
    return (await Promise.all(this.#others.map((address) => this.members.isReady(address)))).includes(true);
  }

  /** The voters that the last deploy wanted. Nodes of another site do not vote. */
  get #deployed(): readonly string[] {
    const { identity, memory } = this.node;
    const peers = memory.get().configuration?.peers ?? [];
    const isHere = (id: string) => isSecondary(id) === isSecondary(identity.machine_id);
    return peers.filter(({ id }) => isHere(id)).map(({ address }) => address);
  }

  get #others(): readonly string[] {
    return [...new Set([...this.#voters, ...this.#deployed])].filter((one) => one !== this.node.identity.address);
  }
}

/**
 * Whether a voter could lead soon.
 *
 * @param code its health code
 * @param applied newest entry that it has
 * @param index newest entry of the current leader
 */
export function isAbleToLead(code: number, applied: unknown, index: number): boolean {
  return STANDBY.includes(code) && typeof applied === 'number' && applied >= index - SLACK_ENTRIES;
}

/** Whether so many voters elect a leader without the current one. */
export function areQuorum(able: number, voters: number): boolean {
  return able > voters / 2;
}
