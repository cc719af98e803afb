import * as z from 'zod';
import { mapLimited } from '../lib/index.js';
import { onCode } from '../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from './environment-store.js';
import { type JournalEntry, journalEntry, listOperations, readEntries } from './journal.js';

const DIR = 'history/operations/';
/** Documents that are read at the same time. */
const AT_ONCE = 12;

const past = z.object({ schema: z.literal(1), entries: z.array(journalEntry) });

/**
 * Takes all but the newest operations out of the journal and keeps each as one document, permanently: what is read all the
 * time stays short. Called by the holder of the lock at the end of an operation.
 */
export async function pruneJournal(store: EnvironmentStore, keep = 50): Promise<void> {
  const old = (await listOperations(store)).slice(keep);
  for (const keys of old.toReversed()) {
    const document: z.infer<typeof past> = { schema: 1, entries: await legible(store, keys) };
    const [, token = ''] = keys[0]?.split('/') ?? [];
    // An interrupted run may have kept the whole operation, and deleted some of its entries since.
    await store.put(`${DIR}${token}`, encodeJson(document), { absent: true }).catch(onCode(null, 'QRT-STORE-CONFLICT'));
    for (const key of keys) await store.delete(key);
  }
}

/** The entries of these keys that can be parsed: a broken one must not make every operation from now on fail. */
async function legible(store: EnvironmentStore, keys: readonly string[]): Promise<JournalEntry[]> {
  const read = keys.map((key) => readEntries(store, [key]).catch(onCode([], 'QRT-STORE-CORRUPT')));
  return (await Promise.all(read)).flat().map(({ entry }) => entry);
}

/** The entries of the operations on record, oldest operation first. @param last how many of the newest. @default all */
export async function readHistory(
  store: EnvironmentStore,
  last = Number.POSITIVE_INFINITY,
): Promise<readonly (readonly JournalEntry[])[]> {
  const kept = (await store.list(DIR)).map((key) => async () => (await readDocument(store, key, past))?.entries ?? []);
  const present = (await listOperations(store)).map(
    (keys) => async () => (await readEntries(store, keys)).map(({ entry }) => entry),
  );
  const reads = [...kept, ...present.toReversed()].slice(-last);
  const operations = await mapLimited(reads, (read) => read(), AT_ONCE);
  return byToken(operations.filter((entries) => entries.length > 0));
}

/** In order, and each once: an operation that is being taken out of the journal may be in both places. */
function byToken(operations: readonly (readonly JournalEntry[])[]): readonly (readonly JournalEntry[])[] {
  const all = new Map(operations.toReversed().map((entries) => [entries[0]?.token ?? 0, entries]));
  return [...all].toSorted(([a], [b]) => a - b).map(([, entries]) => entries);
}
