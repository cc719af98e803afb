import { describe, expect, it } from 'vitest';
import { FactsStore, NO_FACTS } from '../../../src/cluster/index.js';
import { NO_NODE_FACTS } from '../../../src/cluster/model/index.js';
import { encodeJson } from '../../../src/state/index.js';
import { MemoryStore } from '../../support/state/memory-store.js';

describe('the facts of operations', () => {
  it('are none before the first operation', async () => {
    expect(await new FactsStore(new MemoryStore()).read()).toEqual(NO_FACTS);
  });

  it('have the value for "never happened" where an older release wrote nothing', async () => {
    const store = new MemoryStore();
    await store.put(
      'cluster/facts',
      encodeJson({ peakVoters: 3, someday: 'unknown', nodes: { a: { joinAskedAt: 7 } } }),
    );
    expect(await new FactsStore(store).read()).toMatchObject({
      ...NO_FACTS,
      peakVoters: 3,
      nodes: { a: { ...NO_NODE_FACTS, joinAskedAt: 7 } },
    });
  });

  it('are written only when they differ from what was written last', async () => {
    const store = new MemoryStore();
    const facts = new FactsStore(store);
    await facts.write({ ...NO_FACTS, peakVoters: 3 });
    await store.delete('cluster/facts');
    await facts.write({ ...NO_FACTS, peakVoters: 3 });
    expect(await store.get('cluster/facts')).toBeUndefined();
    await facts.write({ ...NO_FACTS, peakVoters: 5 });
    expect((await new FactsStore(store).read()).peakVoters).toBe(5);
  });

  it('are not written by a process that has lost the lock', async () => {
    const store = new MemoryStore();
    const facts = new FactsStore(store, () => Promise.reject(new Error('the lock is lost')));
    await expect(facts.write({ ...NO_FACTS, peakVoters: 3 })).rejects.toThrow('the lock is lost');
    expect(await store.get('cluster/facts')).toBeUndefined();
  });
});
