import { connectDirectly } from '../../channel/index.js';
import type { MachineState } from '../../cluster/index.js';
import { PORTS } from '../../schema/index.js';

const ANSWER_MS = 1_000;
/** How long silence is believed. To ask a dead host takes seconds, and a convergence looks before every step. */
const SILENT_MS = 10_000;
/** How long an answer is believed. Every step lists the machines several times, and each poll is a round trip. */
const RUNNING_MS = 2_000;

/** Whether the agent on this address takes connections. That needs no key, so that plans and monitors can ask. */
export async function listens(address: string): Promise<boolean> {
  const socket = await connectDirectly(address, PORTS.probe, ANSWER_MS).catch(() => null);
  socket?.destroy();
  return socket !== null;
}

/** Shares polls that are in progress, and remembers silence and answers for a moment. */
export class ReachabilityCache {
  readonly #polls = new Map<string, { readonly state: Promise<MachineState>; until: number }>();

  /** @param observe returns the state, and whether it is all that silence allows to say */
  async of(id: string, observe: () => Promise<readonly [MachineState, silent: boolean]>): Promise<MachineState> {
    const known = this.#polls.get(id);
    if (known && Date.now() < known.until) return await known.state;
    const found = observe();
    const entry = { state: found.then(([state]) => state), until: Number.POSITIVE_INFINITY };
    this.#polls.set(id, entry);
    void found.then(
      ([state, silent]) => (entry.until = Date.now() + (silent ? SILENT_MS : state === 'running' ? RUNNING_MS : 0)),
      () => (entry.until = 0),
    );
    return await entry.state;
  }

  forget(id: string): void {
    this.#polls.delete(id);
  }
}
