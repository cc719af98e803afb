import { beforeEach, expect, test } from 'vitest';
import type { AnyStep } from '../../../src/schema/index.js';
import { interruptedSteps, Journal, type JournalEntry } from '../../../src/state/index.js';
import { MemoryStore } from '../../support/state/memory-store.js';

const REMOVE = { type: 'remove', node: 'b' } as const;
const WIPE = { type: 'wipe', nodes: ['b'] } as const;
const LET_JOIN = { type: 'let-join', node: 'b' } as const;

let store: MemoryStore;
beforeEach(() => {
  store = new MemoryStore();
});

/** Records a run that began these steps, and its end if it had one. */
async function run(token: number, kind: string, steps: readonly AnyStep[], end?: JournalEntry['state']): Promise<void> {
  const journal = new Journal(store, { id: `${kind}-${token}`, kind, token });
  await journal.record({ step: 'operation', state: 'started' });
  for (const step of steps) await journal.record({ step, state: 'started' });
  if (end) await journal.record({ step: 'operation', state: end });
}

test('no steps are left before the first run', async () => {
  expect(await interruptedSteps(store, 'rejoin')).toEqual([]);
});

test.each([undefined, 'failed'] as const)('a run that ended as %s leaves its steps', async (end) => {
  await run(1, 'rejoin', [REMOVE, WIPE], end);
  expect(await interruptedSteps(store, 'rejoin')).toEqual([REMOVE, WIPE]);
});

test('a run that succeeded leaves none', async () => {
  await run(1, 'rejoin', [REMOVE]);
  await run(2, 'rejoin', [LET_JOIN], 'done');
  expect(await interruptedSteps(store, 'rejoin')).toEqual([]);
});

test('several runs leave all their steps, each once, whatever the last one did', async () => {
  await run(1, 'rejoin', [REMOVE]);
  await run(2, 'rejoin', [REMOVE, WIPE]);
  await run(3, 'rejoin', [], 'failed');
  expect(await interruptedSteps(store, 'rejoin')).toEqual([REMOVE, WIPE]);
});

test.each(['done', 'failed'] as const)('none are left after an operation of another kind (%s)', async (end) => {
  await run(1, 'rejoin', [REMOVE]);
  await run(2, 'deploy', [LET_JOIN], end);
  expect(await interruptedSteps(store, 'rejoin')).toEqual([]);
});

test('the steps of the run that asks are left out', async () => {
  await run(1, 'rejoin', [REMOVE]);
  await run(2, 'rejoin', [LET_JOIN]);
  expect(await interruptedSteps(store, 'rejoin', 2)).toEqual([REMOVE]);
});

test('an entry that cannot be parsed leaves no steps, and makes no command fail', async () => {
  await run(1, 'rejoin', [REMOVE]);
  await store.put('journal/00000002/000001', Buffer.from('{'));
  expect(await interruptedSteps(store, 'rejoin')).toEqual([]);
});

test('the words of released versions are read as the steps that they meant', async () => {
  const entry = {
    schema: 1,
    operation: 'restore-1',
    kind: 'restore',
    who: 'ann@host',
    when: '2026-01-31T12:00:00.000Z',
  };
  const words = [
    'operation',
    'take a safety snapshot before s-1 is restored',
    'restore s-1 into a',
    'let the others join',
  ];
  for (const [index, step] of words.entries()) {
    const body = Buffer.from(JSON.stringify({ ...entry, token: 1, step, state: 'started' }));
    await store.put(`journal/00000001/00000${index + 1}`, body);
  }
  expect(await interruptedSteps(store, 'restore')).toEqual([
    { type: 'take-safety-snapshot', before: 's-1' },
    { type: 'restore-into', snapshot: 's-1', node: 'a' },
    { type: 'let-others-join' },
  ]);
});
