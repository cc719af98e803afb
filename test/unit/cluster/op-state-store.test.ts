import { describe, expect, it } from 'vitest';
import { NO_OP_STATE, OpStateStore } from '../../../src/cluster/index.js';
import { NO_NODE_RECORD } from '../../../src/cluster/model/index.js';
import { encodeJson } from '../../../src/state/index.js';
import { MemoryStore } from '../../support/state/memory-store.js';

describe('the records of operations', () => {
  it('are none before the first operation', async () => {
    expect(await new OpStateStore(new MemoryStore()).read()).toEqual(NO_OP_STATE);
  });

  it.each([
    ['peakVoters', { ...NO_OP_STATE, peakVoters: undefined }],
    ['nodes.a.joinAskedAt', { ...NO_OP_STATE, nodes: { a: { ...NO_NODE_RECORD, joinAskedAt: undefined } } }],
  ])('are refused without %s, which every release wrote', async (field, stored) => {
    const store = new MemoryStore();
    await store.put('cluster/facts', encodeJson(stored));
    const refusal = { code: 'QRT-STORE-CORRUPT', message: expect.stringContaining(field) };
    await expect(new OpStateStore(store).read()).rejects.toMatchObject(refusal);
  });

  it('keep a field that a newer release has added', async () => {
    const store = new MemoryStore();
    await store.put('cluster/facts', encodeJson({ ...NO_OP_STATE, someday: 'unknown' }));
    await new OpStateStore(store).update((known) => ({ ...known, peakVoters: 3 }));
    expect(await new OpStateStore(store).read()).toEqual({ ...NO_OP_STATE, peakVoters: 3, someday: 'unknown' });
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
