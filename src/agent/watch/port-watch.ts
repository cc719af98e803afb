import type { Leader } from '../../engine/index.js';
import { isBindable } from '../../lib/index.js';
import { PORTS } from '../../schema/index.js';
import { briefly, type Node } from '../node.js';
import { restart } from '../verbs/lifecycle.js';
import { noteFault } from './faults.js';
import { isHeldByOther } from './port-holder.js';
import type { Succession } from './succession.js';

/** An engine opens its cluster port when it is unsealed: only one that is missing at two looks is missing. */
const CLOSED_LOOKS = 2;
/** Two moves of leadership within ten seconds leave a cluster without a leader. */
const LED_MS = 12_000;
/** If a restart did not help, the next one will hardly do so at once. */
const RESTART_MS = 60_000;

/**
 * Watches the port on which the log arrives. An engine that finds it taken when it starts goes on without it, for ever:
 * a standby gets no log, and a leader takes nothing that others hand on to it.
 */
export class PortWatch {
  #closedLooks = 0;
  #restartedAt = Number.NEGATIVE_INFINITY;
  /** The engine process whose port was looked at, and whether it led then. */
  #checked = '';

  constructor(
    private readonly node: Node,
    private readonly succession: Succession,
  ) {}

  forget(): void {
    this.#closedLooks = 0;
    noteFault(this.node, 'port', null);
    noteFault(this.node, 'port-taken', null);
  }

  /** @param own what this node's engine says. @param now milliseconds since the epoch */
  async look(own: Leader, now: number): Promise<void> {
    const { address } = this.node.identity;
    const isClosed = await isBindable(address, [PORTS.cluster]);
    this.#closedLooks = isClosed ? this.#closedLooks + 1 : 0;
    const isMissing = this.#closedLooks >= CLOSED_LOOKS;
    const closed = `its engine does not listen on ${address}:${PORTS.cluster}, which was taken when it started`;
    noteFault(this.node, 'port', isMissing ? closed : null);
    const isTaken = !isClosed && this.#isTaken(own);
    noteFault(this.node, 'port-taken', isTaken ? `another program listens on ${address}:${PORTS.cluster}` : null);
    if (isMissing || (isTaken && own.is_self)) await this.#restart(own, now);
  }

  /** Whose port it is is looked up in a list of all connections: only when something has changed or is wrong. */
  #isTaken(own: Leader): boolean {
    const { supervisor, faults, identity } = this.node;
    const checked = `${supervisor.pid} ${own.is_self}`;
    const isSuspect = checked !== this.#checked || faults.has('port-taken') || faults.has('log');
    this.#checked = checked;
    return isSuspect && isHeldByOther(identity.address, PORTS.cluster, supervisor.pid ?? 0);
  }

  /**
   * Has the engine open its port, which it does only when it starts. A leader hands over to another node by it, which
   * helps even while the port is taken.
   */
  async #restart(own: Leader, now: number): Promise<void> {
    if (now - this.#restartedAt < RESTART_MS || (own.is_self && !(await this.#mayHandOver(own, now)))) return;
    this.#restartedAt = now;
    this.node.log.warn({ leads: own.is_self }, 'the engine is started again: it has no cluster port');
    await this.node.changes.run(() => restart(this.node));
  }

  /** An upgrade moves leadership by itself: meanwhile the others run another version. */
  async #mayHandOver({ active_time: since, raft_applied_index: index = 0 }: Leader, now: number): Promise<boolean> {
    if (since === undefined || now - Date.parse(since) < LED_MS) return false;
    const { version } = await this.node.engine.get().sealStatus(briefly(this.node));
    return await this.succession.isReady(index, version);
  }
}
