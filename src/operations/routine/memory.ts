import * as z from 'zod';
import { readSpec } from '../../cluster/index.js';
import { shared } from '../../lib/index.js';
import { problem, reasonOf } from '../../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument, who } from '../../state/index.js';
import { type LastCheck, RECORD_EVERY_MS, writeLastCheck } from '../health/last-check.js';
import { keyOf, type OpenProblem, openProblem, type ProblemEvent, problemEvent } from './events.js';

const KEY = 'cluster/routine';

/** A duty whose last attempt failed. `at` is in milliseconds since the epoch. */
const failure = problem.extend({ count: z.number(), at: z.number() });

const routineState = z.object({
  schema: z.literal(1),
  open: z.array(openProblem),
  unsent: z.array(problemEvent),
  failed: z.array(failure),
});

/** The service's state. It is in the store for the next process, and in memory in case the store fails. */
export class RoutineMemory {
  open: OpenProblem[] = [];
  unsent: ProblemEvent[] = [];
  failed: z.infer<typeof failure>[] = [];
  /** The state as the store has it; undefined until it was read. */
  #saved: string | undefined;
  #recordedAt = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly store: EnvironmentStore,
    private readonly note: (line: string) => void,
  ) {}

  /** Reads the stored state, unless that has succeeded before. A failure is only noted. */
  load(): Promise<void> {
    return this.#alone('read', async () => {
      if (this.#saved !== undefined) return;
      const stored = await readDocument(this.store, KEY, routineState);
      this.#saved = JSON.stringify(stored ?? null);
      if (!stored) return;
      // What was announced while the store could not be read is newer.
      const [told, waiting] = [this.open.filter((one) => one.announced), this.open.filter((one) => !one.announced)];
      this.open = lastOfEach([...waiting, ...stored.open, ...told], keyOf);
      this.unsent = [...stored.unsent, ...this.unsent];
      this.failed = lastOfEach([...stored.failed, ...this.failed], ({ code }) => code);
    });
  }

  /** A failure is only noted. */
  save(): Promise<void> {
    return this.#alone('saved', async () => {
      const state = () => ({ schema: 1, open: this.open, unsent: this.unsent, failed: this.failed });
      while (this.#saved !== undefined && JSON.stringify(state()) !== this.#saved) {
        // A write would bring back the store of an environment that was destroyed.
        if (!(await readSpec(this.store))) return;
        const [text, body] = [JSON.stringify(state()), encodeJson(state())];
        await this.store.put(KEY, body);
        this.#saved = text;
      }
    });
  }

  /** Records for `status` that the cluster was checked. @param intervalMs null for a scheduled job */
  recordCheck(
    intervalMs: number | null,
    recipients: () => Promise<Pick<LastCheck, 'webhook' | 'heartbeat' | 'tested'>>,
  ): Promise<void> {
    return this.#alone('dated', async () => {
      if (performance.now() - this.#recordedAt < RECORD_EVERY_MS || !(await readSpec(this.store))) return;
      const every = intervalMs && Math.max(intervalMs, RECORD_EVERY_MS) / 1_000;
      await writeLastCheck(this.store, { when: new Date().toISOString(), by: who(), every, ...(await recipients()) });
      this.#recordedAt = performance.now();
    });
  }

  /** Watcher and worker share one request, however long the store takes. */
  #alone(what: 'read' | 'saved' | 'dated', work: () => Promise<void>): Promise<void> {
    const noted = () => work().catch((error) => this.note(`the service's state was not ${what}: ${reasonOf(error)}`));
    return shared(`${KEY} of ${this.store.location} is ${what}`, noted);
  }
}

function lastOfEach<T>(items: readonly T[], key: (item: T) => string): T[] {
  return [...new Map(items.map((one) => [key(one), one])).values()];
}
