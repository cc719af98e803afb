// Decides when a leader gives way (decision 083). Pure.
import type { DiskProbe } from '../disk/probe.js';
import type { GuardedNode, Sickness } from './guarded-node.js';
import { areQuorum, type Fitness, hasLogOf } from './members.js';

/** A disk that is only busy answers sooner. */
const PATIENCE_MS = 5_000;
/** From then on, the guard watches whether the cluster still commits writes. */
const SUSPECT_MS = 1_500;
/** A disk that rejects writes has to do so for this long, so that standbys with the same trouble have noticed it. */
const REFUSING_MS = 1_500;
/** Time for the engine to end, and for the others to elect a leader. */
const AGAIN_MS = 5_000;

/** What a guard can do. */
export interface GuardActions {
  /** The answers of those nodes that give one. */
  ask(addresses: readonly string[]): Promise<readonly Fitness[]>;
  /** @param atOnce whether to kill it. Otherwise it gets a moment to transfer leadership, for which it writes to its disk. */
  end(cause: Sickness, atOnce: boolean): Promise<void>;
}

/**
 * Ends the engine of a leader that cannot serve. Such a leader keeps sending heartbeats, so nobody else is elected for as
 * long as it runs.
 */
export class LeaderGuard {
  #endedAt = Number.NEGATIVE_INFINITY;
  #writableAt: number | undefined;
  #progress: { readonly index: number; readonly at: number } | null = null;

  constructor(
    private readonly probe: Pick<DiskProbe, 'ask' | 'silentFor' | 'refusal'>,
    private readonly actions: GuardActions,
  ) {}

  /** @param now milliseconds */
  async poll(node: GuardedNode, now: number): Promise<void> {
    void this.probe.ask(now);
    const silent = this.probe.silentFor(now);
    if (this.probe.refusal === undefined || this.#writableAt === undefined) this.#writableAt = now;
    const sickness = now - this.#writableAt >= REFUSING_MS ? 'local' : node.sickness;
    if (silent < SUSPECT_MS) this.#progress = null;
    if ((sickness === null && silent < SUSPECT_MS) || now - this.#endedAt < AGAIN_MS) return;
    const others = new Set(node.electorates.flat().filter((address) => address !== node.address));
    const heard = await this.actions.ask([...others]);
    const hangs = silent >= SUSPECT_MS && this.#stalledFor(heard, now, silent) >= PATIENCE_MS;
    const cause = hangs ? 'local' : sickness;
    if (cause === null || !haveSuccessor(node, heard, cause)) return;
    this.#endedAt = now;
    await this.actions.end(cause, hangs);
  }

  /** For how long the disk has been silent, and the cluster has committed nothing. */
  #stalledFor(heard: readonly Fitness[], now: number, silent: number): number {
    if (heard.length === 0) return 0;
    const index = Math.max(...heard.map((one) => one.index ?? 0));
    this.#progress ??= { index, at: now - silent };
    if (index > this.#progress.index) this.#progress = { index, at: now };
    return now - this.#progress.at;
  }
}

/**
 * Whether a quorum of the other voters follows this leader, has its log, and could serve. A node that has recently
 * given way for the same cause does not count, unless it can rule that out, so that leadership does not go round in circles.
 */
export function haveSuccessor(leader: GuardedNode, heard: readonly Fitness[], sickness: Sickness): boolean {
  const able = heard
    .filter((one) => one.fit && one.leader === leader.address && hasLogOf(one.index, leader.index))
    .filter((one) => sickness === 'local' || !one.gave_way.includes(sickness))
    .map(({ address }) => address);
  return leader.electorates.some((voters) => areQuorum(able, voters));
}
