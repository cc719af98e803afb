import {
  currentHolder,
  type EnvironmentStore,
  type JournalEntry,
  LeaseWatch,
  type PlacedEntry,
  readJournal,
  readLatestOperation,
  tailJournal,
  WHOLE,
} from '../../state/index.js';

/** Interval at which to check whether the operation still holds the lock. */
const GUARD_MS = 500;

/** How an operation ended; `interrupted`: its process died or lost the lock before it recorded an end. */
export type Outcome = 'done' | 'failed' | 'interrupted';

export type WatchEvent =
  | { readonly type: 'entry'; readonly entry: JournalEntry }
  | { readonly type: 'ended'; readonly operation: string; readonly outcome: Outcome };

/** How an entry ends its operation, or undefined when it does not. */
export function outcomeOf({ step, state }: JournalEntry): 'done' | 'failed' | undefined {
  return step === WHOLE && state !== 'started' ? state : undefined;
}

/**
 * Yields the newest operation from its beginning to its end, live while it runs; nothing if there was none. With
 * `keepGoing` it continues with later operations until the signal.
 */
export async function* watchOperations(
  store: EnvironmentStore,
  { keepGoing, signal }: { readonly keepGoing: boolean; readonly signal: AbortSignal },
): AsyncGenerator<WatchEvent> {
  const lease = new LeaseWatch();
  const latest = await readLatestOperation(store);
  let after: string | undefined;
  let running: string | undefined;
  for (const { key, entry } of latest) {
    after = key;
    running = outcomeOf(entry) ? undefined : entry.operation;
    yield { type: 'entry', entry };
    const outcome = outcomeOf(entry);
    if (outcome) yield { type: 'ended', operation: entry.operation, outcome };
  }
  while (!signal.aborted && (running !== undefined || keepGoing)) {
    for await (const { key, entry } of untilItsHolderDies(store, lease, running, after, signal)) {
      after = key;
      running = entry.operation;
      yield { type: 'entry', entry };
      const outcome = outcomeOf(entry);
      if (!outcome) continue;
      running = undefined;
      yield { type: 'ended', operation: entry.operation, outcome };
      if (!keepGoing) return;
      break;
    }
    if (running !== undefined && !signal.aborted && !(await isHeldBy(store, lease, running))) {
      yield { type: 'ended', operation: running, outcome: 'interrupted' };
      running = undefined;
    }
  }
}

/** Follows the journal while the operation holds the lock, and then reads the last entries. */
async function* untilItsHolderDies(
  store: EnvironmentStore,
  lease: LeaseWatch,
  operation: string | undefined,
  after: string | undefined,
  signal: AbortSignal,
): AsyncGenerator<PlacedEntry> {
  const dead = new AbortController();
  const guard = setInterval(() => {
    if (operation === undefined) return;
    void isHeldBy(store, lease, operation).then((held) => held || dead.abort());
  }, GUARD_MS);
  let last = after;
  try {
    const until = AbortSignal.any([signal, dead.signal]);
    for await (const placed of tailJournal(store, { signal: until, ...(after !== undefined && { after }) })) {
      last = placed.key;
      operation = placed.entry.operation;
      yield placed;
    }
    if (!signal.aborted) yield* await readJournal(store, last);
  } finally {
    clearInterval(guard);
  }
}

async function isHeldBy(store: EnvironmentStore, lease: LeaseWatch, operation: string): Promise<boolean> {
  return (await currentHolder(store, lease))?.operation === operation;
}
