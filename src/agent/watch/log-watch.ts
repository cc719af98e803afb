import type { Leader } from '../../engine/client/leader.js';
import type { Node } from '../node.js';
import { noteFault } from './faults.js';
import type { OtherMembers } from './members.js';

/** An entry that is on its way takes milliseconds; a busy node may take seconds. */
const LATE_MS = 10_000;
/** Looks that are remembered. Of a node that is cut off for days only the first ones matter. */
const MAX_POLLS = 100;

/**
 * Measures for how long a node has lacked an entry that its leader had. The number of entries says little: one that is
 * missing may be the change of a password, and a thousand are written in a second.
 */
export class LogGap {
  /** Indexes that the leader had and this node has not reached yet, each with the time of that look; oldest first. */
  #ahead: { readonly at: number; readonly index: number }[] = [];

  /**
   * Notes both indexes as they were at the same time.
   *
   * @param at milliseconds
   */
  note(at: number, applied: number, leader: number): void {
    this.#ahead = this.#ahead.filter(({ index }) => index > applied);
    if (leader <= (this.#ahead.at(-1)?.index ?? applied)) return;
    this.#ahead = [...this.#ahead.slice(0, MAX_POLLS), { at, index: leader }];
  }

  /** Forgets everything: the node is the leader, or its engine was started again. */
  forget(): void {
    this.#ahead = [];
  }

  /** Since when the node has lacked an entry, if that is too long; else null. */
  lateSince(now: number): number | null {
    const [oldest] = this.#ahead;
    return oldest !== undefined && now - oldest.at > LATE_MS ? oldest.at : null;
  }
}

/** An election is over sooner. */
const LEADERLESS_MS = 10_000;

/** Watches whether the log of the cluster reaches this node: it compares its own index with that of the leader. */
export class LogWatch {
  readonly #gap = new LogGap();
  #leaderlessSince: number | null = null;

  constructor(
    private readonly node: Node,
    private readonly members: OtherMembers,
  ) {}

  forget(): void {
    this.#gap.forget();
    this.#leaderlessSince = null;
    noteFault(this.node, 'log', null);
    noteFault(this.node, 'leader', null);
  }

  /** @param own what this node's engine says. @param now milliseconds since the epoch */
  async poll(own: Leader, now: number): Promise<void> {
    if (own.is_self) return this.forget();
    const leading = await this.members.leading(own.leader_cluster_address);
    this.#leaderlessSince = leading === null ? (this.#leaderlessSince ?? now) : null;
    const isLeaderless = this.#leaderlessSince !== null && now - this.#leaderlessSince > LEADERLESS_MS;
    noteFault(this.node, 'leader', isLeaderless ? 'no leader answers it' : null, this.#leaderlessSince);
    const applied = own.raft_applied_index ?? 0;
    const ahead = leading?.leader.raft_committed_index ?? applied;
    this.#gap.note(now, applied, ahead);
    const late = this.#gap.lateSince(now);
    const behind = `its log ends at entry ${applied}, and that of ${leading?.address ?? 'its leader'} at ${ahead}`;
    noteFault(this.node, 'log', late === null ? null : behind, late);
  }
}
