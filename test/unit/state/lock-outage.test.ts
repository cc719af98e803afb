import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { OperationLock } from '../../../src/state/index.js';
import { FaultyStore } from '../../support/state/faulty-store.js';
import { MemoryStore } from '../../support/state/memory-store.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Seconds after the lock was taken, over more than one period of its renewals. */
const MOMENTS = Array.from({ length: 35 }, (_, second) => second + 0.5);

/** The moments at which an outage of the store, of this many seconds, costs the lock. */
async function fatalMoments(seconds: number): Promise<number[]> {
  const fatal = [];
  for (const moment of MOMENTS) {
    const store = new FaultyStore(new MemoryStore());
    const lock = await OperationLock.acquire(store, { operation: 'deploy-1' });
    await vi.advanceTimersByTimeAsync(moment * 1_000);
    store.reachable = false;
    await vi.advanceTimersByTimeAsync(seconds * 1_000);
    store.reachable = true;
    await vi.advanceTimersByTimeAsync(30_000);
    if (lock.lost.aborted) fatal.push(moment);
    await lock.release();
  }
  return fatal;
}

test('the lock outlasts an outage of 15 s, whenever that begins', async () => {
  expect(await fatalMoments(15)).toEqual([]);
});

test('the lock never outlasts an outage of 30 s', async () => {
  expect(await fatalMoments(30)).toEqual(MOMENTS);
});
