import { setTimeout as delay } from 'node:timers/promises';
import * as z from 'zod';
import { groupBy, Serializer } from '../lib/index.js';
import { type AnyStep, describeStep, stepRecord, visible } from '../schema/index.js';
import { who } from './actor.js';
import { type EnvironmentStore, encodeJson, readDocument, StoreConflict } from './environment-store.js';

const JOURNAL = 'journal/';

/** A journal entry with its key. The keys sort in the order in which things happened. */
export interface PlacedEntry {
  readonly key: string;
  readonly entry: JournalEntry;
}

/**
 * The record of one operation: append-only, with one object per entry, so that stores without append can keep it and
 * readers can follow it live. It tells what happened. What is left to do is read from the cluster; the only thing that
 * is read from here is whether an earlier run of the same command was interrupted (`interruptedSteps`).
 *
 * Keys are `journal/<fencing token>/<number>`, so that the order is right even when the clocks of operators differ.
 */
export class Journal {
  private next = 1;
  private readonly turns = new Serializer();

  constructor(
    private readonly store: EnvironmentStore,
    private readonly operation: {
      readonly id: string;
      readonly kind: string;
      /** Fencing token of the lock held. */
      readonly token: number;
    },
  ) {}

  /** Adds an entry; it is durable when this returns. Calls are kept in order. */
  record({ step, ...note }: JournalNote): Promise<JournalEntry> {
    const { id, kind, token } = this.operation;
    const when = new Date().toISOString();
    const named = step === WHOLE ? { step } : { step: describeStep(step), what: { ...step } };
    const entry: JournalEntry = { schema: 1, operation: id, kind, who: who(), when, token, ...named, ...note };
    return this.turns.run(() => this.append(entry));
  }

  /**
   * If a key is taken, it was written by an earlier part of the same operation, or by this very put, whose reply was
   * lost.
   */
  private async append(entry: JournalEntry): Promise<JournalEntry> {
    const body = encodeJson(entry);
    for (;;) {
      const key = `${dirOf(entry.token)}${String(this.next).padStart(6, '0')}`;
      this.next += 1;
      try {
        await this.store.put(key, body, { absent: true });
        return entry;
      } catch (error) {
        if (!(error instanceof StoreConflict)) throw error;
        const present = await this.store.get(key);
        if (present && Buffer.from(present.body).equals(body)) return entry;
      }
    }
  }
}

/** Entries after this key (all entries without one), oldest first. */
export async function readJournal(store: EnvironmentStore, after?: string): Promise<PlacedEntry[]> {
  return await readEntries(store, await store.list(JOURNAL, after === undefined ? {} : { after }));
}

/** The entries of these keys. */
export async function readEntries(store: EnvironmentStore, keys: readonly string[]): Promise<PlacedEntry[]> {
  const placed: PlacedEntry[] = [];
  for (const key of keys) {
    const entry = await readDocument(store, key, journalEntry);
    if (entry) placed.push({ key, entry });
  }
  return placed;
}

/** Keys of all entries by operation: the newest operation first, and in each the oldest entry first. */
export async function listOperations(store: EnvironmentStore): Promise<string[][]> {
  const keys = await store.list(JOURNAL);
  return [...groupBy(keys, (key) => [key.slice(0, key.lastIndexOf('/'))]).values()].reverse();
}

/** Entries of the newest operation; empty when there was none. */
export async function readLatestOperation(store: EnvironmentStore): Promise<PlacedEntry[]> {
  const [newest = []] = await listOperations(store);
  return await readEntries(store, newest);
}

function dirOf(token: number): string {
  return `${JOURNAL}${String(token).padStart(8, '0')}/`;
}

/** In place of a step: the entry is about the start or the end of the whole operation. */
export const WHOLE = 'operation';

/** Text that is shown on terminals. Anybody who can write to the store may have written it, so it is made harmless. */
const words = z.string().transform(visible);

/** One line of the record of an operation, for people and for `quorate watch`; nothing in it is secret. */
export const journalEntry = z.object({
  schema: z.literal(1),
  operation: z.string(),
  /** What was asked for: `deploy`, `unseal`, `remove` … */
  kind: words,
  /** `user@host`. */
  who: words,
  /** ISO 8601. */
  when: z.string(),
  /** Fencing token under which it was written. */
  token: z.number().int(),
  /** The step in the words of the version that wrote it, or `operation` for the start and the end of the whole. */
  step: words,
  /** The step as data, for programs. */
  what: stepRecord.optional(),
  state: z.enum(['started', 'done', 'failed']),
  reason: words.optional(),
  voters: z.number().int().optional(),
  quorum: z.number().int().optional(),
  tolerance: z.number().int().nonnegative().optional(),
  /** The result: the id of a new node, or the code and message of an error. */
  result: words.optional(),
  /** At the start of an operation: who approved it, as whoever ran it says. */
  approved: words.optional(),
});
export type JournalEntry = z.infer<typeof journalEntry>;

/** The fields that a step provides; the journal knows the others. */
export type JournalNote = Omit<
  JournalEntry,
  'schema' | 'operation' | 'kind' | 'who' | 'when' | 'token' | 'step' | 'what'
> & {
  readonly step: AnyStep | typeof WHOLE;
};

export interface TailOptions {
  /**
   * Begin after this key.
   * @default from the beginning
   */
  readonly after?: string;
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal;
  /**
   * Milliseconds between two polls.
   * @default 200
   */
  readonly interval?: number;
}

/**
 * Follows the journal: yields the entries that are there and then every new one, until the signal is aborted. It polls,
 * because that works with every store; each poll lists only newer keys.
 */
export async function* tailJournal(store: EnvironmentStore, options: TailOptions = {}): AsyncGenerator<PlacedEntry> {
  const { signal, interval = 200 } = options;
  let after = options.after;
  while (!signal?.aborted) {
    for (const placed of await readJournal(store, after)) {
      if (signal?.aborted) return;
      after = placed.key;
      yield placed;
    }
    try {
      await delay(interval, undefined, signal ? { signal } : {});
    } catch {
      return;
    }
  }
}
