import { describe, expect, it } from 'vitest';
import { deleteSpec, readSpec, writeSpec } from '../../../../src/cluster/index.js';
import { encodeJson } from '../../../../src/state/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

describe('the stored spec', () => {
  it('is what was written, and undefined before and after', async () => {
    const store = new MemoryStore();
    expect(await readSpec(store)).toBeUndefined();
    await writeSpec(store, spec(THREE));
    expect(await readSpec(store)).toEqual(spec(THREE));
    await deleteSpec(store);
    expect(await readSpec(store)).toBeUndefined();
  });

  it('is refused if the document is something else', async () => {
    const store = new MemoryStore();
    await store.put('cluster/spec', encodeJson({ environment: 'Not A Name' }));
    await expect(readSpec(store)).rejects.toThrow();
  });
});
