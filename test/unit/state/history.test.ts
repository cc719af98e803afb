import { expect, test } from 'vitest';
import { Journal, pruneJournal, readHistory, readJournal } from '../../../src/state/index.js';
import { FaultyStore } from '../../support/state/faulty-store.js';
import { MemoryStore } from '../../support/state/memory-store.js';

async function run(store: MemoryStore, tokens: readonly number[]): Promise<void> {
  for (const token of tokens) {
    const journal = new Journal(store, { id: `deploy-${token}`, kind: 'deploy', token });
    await journal.record({ step: 'operation', state: 'started', approved: 'Ann' });
    await journal.record({ step: 'operation', state: 'done' });
  }
}

/** Token and number of entries of every operation on record. */
const recorded = async (store: MemoryStore) =>
  (await readHistory(store)).map((entries) => [entries[0]?.token, entries.length]);

test('keeps what leaves the journal, and tells it in order with what is still there', async () => {
  const store = new MemoryStore();
  await run(store, [1, 2, 10]);
  await pruneJournal(store, 1);
  expect((await readJournal(store)).map(({ entry }) => entry.token)).toEqual([10, 10]);
  expect(await recorded(store)).toEqual([
    [1, 2],
    [2, 2],
    [10, 2],
  ]);
  expect((await readHistory(store))[0]?.[0]).toMatchObject({ operation: 'deploy-1', approved: 'Ann' });
});

test('loses no entry when it is interrupted while it deletes, and a broken entry stops nothing', async () => {
  const store = new MemoryStore();
  await run(store, [1, 2]);
  await pruneJournal(store, 1);
  const [kept = ''] = await store.list('history/operations/');
  const whole = (await store.get(kept))?.body;
  // As if the last run had ended before its second deletion.
  await new Journal(store, { id: 'deploy-1', kind: 'deploy', token: 1 }).record({ step: 'operation', state: 'done' });
  await pruneJournal(store, 1);
  expect((await store.get(kept))?.body).toEqual(whole);
  await store.put('journal/00000002/000003', Buffer.from('{'));
  await run(store, [3]);
  await pruneJournal(store, 1);
  expect(await recorded(store)).toEqual([
    [1, 2],
    [2, 2],
    [3, 2],
  ]);
});

test('deletes nothing from the journal that could not be kept', async () => {
  const memory = new MemoryStore();
  await run(memory, [1, 2]);
  const store = new FaultyStore(memory);
  store.failNextPut('before');
  await expect(pruneJournal(store, 1)).rejects.toThrow();
  expect(await readJournal(memory)).toHaveLength(4);
});
