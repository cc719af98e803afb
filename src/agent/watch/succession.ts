import { CERTIFICATE_MOUNT, nodeAt } from '../../schema/index.js';
import type { Node } from '../node.js';
import type { OtherMembers } from './members.js';

/** Entries that a voter may lack and lead all the same: it has them before it is elected. */
const SLACK_ENTRIES = 100;
/** Health codes of standbys. One that misses its leader answers 474. */
const STANDBY = [429, 473, 474];

/** Each look is in the engine's audit log. */
const READ_MS = 30_000;
/** After a failure: a node that has just been elected may not answer at once. */
const AGAIN_MS = 5_000;
const WITHIN = { deadlineMs: 2_000 };

/** Who could lead in place of this node. It is read while the node leads and its engine still answers. */
export class Succession {
  #voters: readonly string[] = [];
  #readAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly node: Pick<Node, 'engine' | 'identity'>,
    private readonly members: OtherMembers,
  ) {}

  /** Addresses of all voters; empty before they were read. */
  get voters(): readonly string[] {
    return this.#voters;
  }

  /** Reads who votes, unless that was done a moment ago. Does nothing where a deploy has not allowed it yet. */
  async keepUpToDate(now: number): Promise<void> {
    if (now - this.#readAt < READ_MS) return;
    this.#readAt = now;
    const engine = this.node.engine.asMember();
    try {
      const { client_token } = await engine.cert(CERTIFICATE_MOUNT).login('agent', WITHIN);
      const servers = await engine.withToken(client_token).raft.configuration(WITHIN);
      this.#voters = servers.filter(({ voter }) => voter).map(({ address }) => nodeAt(address));
    } catch {
      // The last answer holds: an engine whose disk hangs gives no other.
      this.#readAt = now - READ_MS + AGAIN_MS;
    } finally {
      await engine.close();
    }
  }

  /**
   * Whether the other voters are a quorum without this node, serve, and have its log.
   *
   * @param index last entry of this node
   * @param version that they have to run as well; null for any
   */
  async isReady(index: number, version: string | null): Promise<boolean> {
    const others = this.#voters.filter((address) => address !== this.node.identity.address);
    const heard = await Promise.all(others.map((address) => this.members.ask(address)));
    const able = heard.filter(
      (one) =>
        one !== null &&
        isAbleToLead(one.health.code, one.leader.raft_applied_index, index) &&
        (version === null || one.health.body?.version === version),
    );
    return areQuorum(able.length, this.#voters.length);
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
