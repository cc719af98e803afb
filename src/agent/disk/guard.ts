import type { DiskProbe } from './probe.js';

/** A disk that is only busy answers sooner; without one no write of the cluster succeeds meanwhile. */
const PATIENCE_MS = 6_000;
/** After an attempt that failed, for example because the others are not a quorum. */
const AGAIN_MS = 2_000;

/** What a guard may do when the disk does not answer. */
export interface Succession {
  /** Whether other nodes can lead the cluster in place of this one. */
  isReady(): Promise<boolean>;
  /** Ends the engine. It is not asked to end: it would first write to its disk. */
  end(): Promise<void>;
}

/**
 * Takes the lead from an engine whose disk does not answer. Such a leader continues telling the others that it is the leader, so
 * that nobody else is elected, and no write succeeds for as long as that lasts.
 */
export class DiskGuard {
  #triedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly probe: Pick<DiskProbe, 'ask' | 'silentFor'>,
    private readonly succession: Succession,
  ) {}

  /** @param now milliseconds. @returns whether the engine was ended */
  async poll(now: number): Promise<boolean> {
    this.probe.ask(now);
    if (this.probe.silentFor(now) < PATIENCE_MS || now - this.#triedAt < AGAIN_MS) return false;
    this.#triedAt = now;
    if (!(await this.succession.isReady())) return false;
    await this.succession.end();
    return true;
  }
}
