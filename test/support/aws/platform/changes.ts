import { appendFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

/** File that grows with every call that changes machines, network or load balancer. */
const CHANGES = 'changes';
const POLL_MS = 100;
/** Tests also change the account past the platform's front. */
const ANYWAY_MS = 3_000;

/** Tells all who follow the account that it has changed. */
export function noteChange(dir: string): void {
  appendFileSync(join(dir, CHANGES), '.');
}

/** Spares the emulator questions while nothing changes: they would take a whole processor. */
export class Changes {
  #seen = 0;

  constructor(private readonly dir: string) {}

  /** Waits until the account has changed since the last call, or for some seconds. */
  async next(): Promise<void> {
    const [before, deadline] = [this.#seen, Date.now() + ANYWAY_MS];
    while (this.#seen === before && Date.now() < deadline) {
      await delay(POLL_MS);
      this.#seen = statSync(join(this.dir, CHANGES), { throwIfNoEntry: false })?.size ?? 0;
    }
  }
}
