import { setTimeout as delay } from 'node:timers/promises';
import type { NodeClient } from './client/node-client.js';

/** Rejected with 405 before the engine takes a lock, reads its storage or writes its audit log. */
const PING = { method: 'DELETE', path: 'sys/health' } as const;
const INTERVAL_MS = 250;
/** Includes the round trip from a workstation. */
const PROMPT_MS = 500;

/** Responsive time after which a leader that has not let go is blocked. A handover takes half a second. */
export const HANDOVER_MS = 5_000;

/**
 * A clock that runs only while an engine answers promptly. An engine that waits for a lock does, and one without CPU
 * time does not, so a limit on this clock tells a blocked engine from a slow one.
 */
export class ResponsiveTime {
  #ms = 0;

  constructor(private readonly engine: Pick<NodeClient, 'answer'>) {}

  get ms(): number {
    return this.#ms;
  }

  /** Keeps the clock running until this work has ended, and for one tick at least. */
  async during<T>(work: Promise<T>): Promise<T> {
    let isPending = true;
    void Promise.allSettled([work]).then(() => {
      isPending = false;
    });
    while (isPending) await this.tick();
    return await work;
  }

  /** Pings the engine, and pauses. A late or missing answer sets the clock back by the time it took. */
  async tick(): Promise<void> {
    const asked = performance.now();
    const answer = await this.engine.answer(PING).catch(() => null);
    const took = performance.now() - asked;
    this.#ms = answer !== null && took < PROMPT_MS ? this.#ms + INTERVAL_MS : Math.max(0, this.#ms - took);
    await delay(INTERVAL_MS);
  }
}
