import type { Leader } from '../../engine/client/leader.js';
import { reasonOf } from '../../protocol/index.js';
import type { Sickness } from '../guard/guarded-node.js';
import type { GuardThread } from '../guard/thread.js';
import { isEnrolled, keepPolling, mayRun, type Node, ownLeader } from '../node.js';
import { AuditWatch } from './audit-watch.js';
import { tryConnection } from './connection-watch.js';
import { DataWatch } from './data-watch.js';
import { LogWatch } from './log-watch.js';
import { OtherMembers } from './members.js';
import { observerOf } from './observer.js';
import { PeerWatch } from './peer-watch.js';
import { PortWatch } from './port-watch.js';
import { followLeaderAddress } from './redirect-watch.js';
import { Succession } from './succession.js';

const POLL_MS = 2_000;

/** Looks every two seconds whether this node really takes part in its cluster, for as long as the agent runs. */
export function keepWatching(node: Node, guard: Guard): void {
  const watch = new MemberWatch(node, guard);
  const peers = new PeerWatch(node);
  const { paths, incidents } = observerOf(node);
  const failure = 'the node could not be watched';
  for (const each of [watch, incidents]) keepPolling(node, POLL_MS, failure, () => each.poll());
  for (const poll of [() => tryConnection(node), () => peers.poll(watch.leads)])
    keepPolling(node, POLL_MS, failure, () => poll().then(() => watch.informGuard()));
  const failed = (error: unknown) => node.log.warn({ reason: reasonOf(error) }, failure);
  setInterval(() => void paths.poll().catch(failed), POLL_MS).unref();
}

type Guard = Pick<GuardThread, 'guard' | 'rest'>;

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
  /** The engine process that was last seen as the leader, and its newest entry then. */
  #led: { readonly pid: number | null; readonly index: number } | null = null;

  constructor(
    private readonly node: Node,
    private readonly guard: Guard,
  ) {
    const members = new OtherMembers(node);
    this.#succession = new Succession(node, members);
    this.#audit = new AuditWatch(node);
    this.#data = new DataWatch(node);
    this.#log = new LogWatch(node, members);
    this.#port = new PortWatch(node);
  }

  /** Whether the engine is the leader, as far as is known: a sick one may not answer. */
  get leads(): boolean {
    return this.#led !== null && this.#led.pid === this.node.supervisor.pid;
  }

  async poll(now = Date.now()): Promise<void> {
    await this.#observe(now).finally(() => this.informGuard());
  }

  /** Tells the guard of a leader what has been observed. */
  informGuard(): void {
    const { electorates } = this.#succession;
    if (this.#led === null || !this.leads) this.guard.rest();
    else this.guard.guard({ index: this.#led.index, electorates, sickness: this.#sickness });
  }

  get #sickness(): Sickness | null {
    const { faults } = this.node;
    if (faults.has('clock') || faults.has('port') || faults.has('port-taken')) return 'local';
    return this.#audit.sickness ?? (['connections', 'unreached'] as const).find((kind) => faults.has(kind)) ?? null;
  }

  async #observe(now: number): Promise<void> {
    this.#data.poll();
    // A standby that is asked for its leader before that one is ready forwards nothing for another second.
    if (this.node.holdsClients) return;
    const own = await this.#ownEngine();
    observerOf(this.node).noteUnsealed(own !== null);
    if (own === null) {
      this.#log.forget();
      this.#port.forget();
      this.#audit.rest();
      return;
    }
    void followLeaderAddress(this.node, own);
    observerOf(this.node).incidents.noteRole(own.is_self);
    this.#led = own.is_self ? { pid: this.node.supervisor.pid, index: own.raft_applied_index ?? 0 } : null;
    if (own.is_self) await this.#succession.keepUpToDate(now);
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
