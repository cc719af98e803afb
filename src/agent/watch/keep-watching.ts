import type { Leader } from '../../engine/client/leader.js';
import { reasonOf } from '../../protocol/index.js';
import type { DiskWatch } from '../disk/disk-watch.js';
import { isEnrolled, keepPolling, mayRun, type Node, ownLeader } from '../node.js';
import { AuditWatch } from './audit-watch.js';
import { DataWatch } from './data-watch.js';
import { LogWatch } from './log-watch.js';
import { OtherMembers } from './members.js';
import { observerOf } from './observer.js';
import { PortWatch } from './port-watch.js';
import { followLeaderAddress } from './redirect-watch.js';
import { Succession } from './succession.js';

const POLL_MS = 2_000;

/** Looks every two seconds whether this node really takes part in its cluster, for as long as the agent runs. */
export function keepWatching(node: Node, disk: LeaderGuard): void {
  const watch = new MemberWatch(node, disk);
  const { paths, incidents } = observerOf(node);
  const failure = 'the node could not be watched';
  for (const each of [watch, incidents]) keepPolling(node, POLL_MS, failure, () => each.poll());
  const failed = (error: unknown) => node.log.warn({ reason: reasonOf(error) }, failure);
  setInterval(() => void paths.poll().catch(failed), POLL_MS).unref();
}

/** Guards the disk of a leader. */
export type LeaderGuard = Pick<DiskWatch, 'guard' | 'rest'>;

/**
 * An engine that runs, is unsealed and calls itself a standby may still get no log, for hours. What is seen goes to
 * `/ready`, to the node's status and to its metrics.
 */
export class MemberWatch {
  readonly #audit: AuditWatch;
  readonly #data: DataWatch;
  readonly #log: LogWatch;
  readonly #port: PortWatch;
  readonly #succession: Succession;

  constructor(
    private readonly node: Node,
    private readonly disk: LeaderGuard,
  ) {
    const members = new OtherMembers(node);
    this.#succession = new Succession(node, members);
    this.#audit = new AuditWatch(node, this.#succession);
    this.#data = new DataWatch(node);
    this.#log = new LogWatch(node, members);
    this.#port = new PortWatch(node, this.#succession);
  }

  async poll(now = Date.now()): Promise<void> {
    this.#data.poll();
    // A standby that is asked for its leader before that one is ready forwards nothing for another second.
    if (this.node.holdsClients) return;
    const own = await this.#ownEngine();
    observerOf(this.node).noteUnsealed(own !== null);
    if (own === null) {
      this.#log.forget();
      this.#port.forget();
      this.#audit.rest();
      if (this.node.supervisor.process === 'stopped') this.disk.rest();
      return;
    }
    void followLeaderAddress(this.node, own);
    observerOf(this.node).incidents.noteRole(own.is_self);
    if (own.is_self) {
      await this.#succession.keepUpToDate(now);
      this.disk.guard(own.raft_applied_index ?? 0, this.#succession.voters);
    } else this.disk.rest();
    // A new node may take minutes to load its data: its gate watches that.
    if (this.node.memory.get().admitted) await this.#log.poll(own, now);
    else this.#log.forget();
    await this.#port.poll(own, now);
    observerOf(this.node).checked('replication');
    // The first node gets its audit device before it is admitted, and a node that leaves is not admitted any more.
    if (this.node.memory.get().admitted) await this.#audit.poll(own, now);
    else this.#audit.forget();
  }

  /** What the engine says; null while it is not a member that serves, so that nothing is expected of it. */
  async #ownEngine(): Promise<Leader | null> {
    const { listener, recovery } = this.node.memory.get();
    const isMember = listener === 'public' && recovery === 'off' && mayRun(this.node) && isEnrolled(this.node);
    return isMember ? await ownLeader(this.node) : null;
  }
}
