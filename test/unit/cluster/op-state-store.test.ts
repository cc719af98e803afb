import { describe, expect, it } from 'vitest';
import { NO_OP_STATE, OpStateStore } from '../../../src/cluster/index.js';
import { NO_NODE_RECORD } from '../../../src/cluster/model/index.js';
import { encodeJson } from '../../../src/state/index.js';
import { MemoryStore } from '../../support/state/memory-store.js';

describe('the records of operations', () => {
  it('are none before the first operation', async () => {
    expect(await new OpStateStore(new MemoryStore()).read()).toEqual(NO_OP_STATE);
  });

  it('have the value for "never happened" where an older release wrote nothing', async () => {
    const store = new MemoryStore();
    await store.put(
      'cluster/facts',
      encodeJson({ peakVoters: 3, someday: 'unknown', nodes: { a: { joinAskedAt: 7 } } }),
    );
    expect(await new OpStateStore(store).read()).toMatchObject({
      ...NO_OP_STATE,
      peakVoters: 3,
      nodes: { a: { ...NO_NODE_RECORD, joinAskedAt: 7 } },
    });
  });

  it('are written only when they differ from what was written last', async () => {
    const store = new MemoryStore();
    const opState = new OpStateStore(store);
    await opState.write({ ...NO_OP_STATE, peakVoters: 3 });
    await store.delete('cluster/facts');
    await opState.write({ ...NO_OP_STATE, peakVoters: 3 });
    expect(await store.get('cluster/facts')).toBeUndefined();
    await opState.write({ ...NO_OP_STATE, peakVoters: 5 });
    expect((await new OpStateStore(store).read()).peakVoters).toBe(5);
  });

  it('are not written by a process that has lost the lock', async () => {
    const store = new MemoryStore();
    const opState = new OpStateStore(store, () => Promise.reject(new Error('the lock is lost')));
    await expect(opState.write({ ...NO_OP_STATE, peakVoters: 3 })).rejects.toThrow('the lock is lost');
    expect(await store.get('cluster/facts')).toBeUndefined();
  });
});
