import { expect, test } from 'vitest';
import { SealedStore } from '../../../../src/custody/index.js';
import { CLUSTER_ID, intent, reply } from '../../../support/custody/initialization.js';
import { FaultyStore } from '../../../support/state/faulty-store.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

async function confirmedIn(sealed: SealedStore) {
  await sealed.apply({ event: 'intend', intent });
  await sealed.apply({ event: 'reply', reply });
  return sealed.apply({ event: 'confirm', cluster_id: CLUSTER_ID });
}

test('the store has one entry per cluster name', async () => {
  const store = new MemoryStore();
  await confirmedIn(new SealedStore(store, 'vault'));
  await new SealedStore(store, 'other').apply({ event: 'intend', intent });
  expect(await store.list('')).toEqual(['custody/sealed/other/entry', 'custody/sealed/vault/entry']);
});

test('a repeated event writes nothing', async () => {
  const store = new MemoryStore();
  const sealed = new SealedStore(store, 'vault');
  const before = await sealed.apply({ event: 'intend', intent }, 1000);
  expect(await sealed.apply({ event: 'intend', intent }, 2000)).toEqual(before);
  expect(await sealed.read()).toEqual(before);
});

test('an event that does not fit changes nothing', async () => {
  const sealed = new SealedStore(new MemoryStore(), 'vault');
  const before = await confirmedIn(sealed);
  await expect(sealed.apply({ event: 'intend', intent: { ...intent, operation: 'deploy-2' } })).rejects.toMatchObject({
    code: 'QRT-CUSTODY-STATE',
  });
  expect(await sealed.read()).toEqual(before);
});

test('a store that returns something else than was written is refused before the next step', async () => {
  class Garbling extends MemoryStore {
    override async put(key: string, body: Uint8Array) {
      return super.put(key, body.subarray(0, body.length - 2));
    }
  }
  const sealed = new SealedStore(new Garbling(), 'vault');
  await expect(sealed.apply({ event: 'intend', intent })).rejects.toMatchObject({ code: 'QRT-CUSTODY-READBACK' });
});

test.each(['after', 'repeated'] as const)("no entry is lost when the store's answer gets lost (%s)", async (fault) => {
  const store = new FaultyStore(new MemoryStore());
  const sealed = new SealedStore(store, 'vault');
  store.failNextPut(fault);
  expect(await sealed.apply({ event: 'intend', intent })).toMatchObject({ state: 'intent' });
  store.failNextPut('before');
  await expect(sealed.apply({ event: 'reply', reply })).rejects.toThrow('connection refused');
  expect(await sealed.read()).toMatchObject({ state: 'intent' });
});

test('the keys of a former cluster are kept when a new cluster takes its name', async () => {
  const sealed = new SealedStore(new MemoryStore(), 'vault');
  await confirmedIn(sealed);
  await sealed.apply({ event: 'archive', reason: 'destroyed' });
  expect(await sealed.archive()).toMatchObject([
    { operation: 'deploy-1', cluster_id: CLUSTER_ID, messages: reply.shares },
  ]);
  await sealed.apply({ event: 'intend', intent: { ...intent, operation: 'deploy-2' } });
  expect(await sealed.read()).toMatchObject({ state: 'intent', operation: 'deploy-2' });
  expect(await sealed.archive()).toHaveLength(1);
});

test('if the copy of an archived entry is missing, it is made before the entry is replaced', async () => {
  const store = new MemoryStore();
  const sealed = new SealedStore(store, 'vault');
  await confirmedIn(sealed);
  await sealed.apply({ event: 'archive', reason: 'destroyed' });
  await store.delete('custody/sealed/vault/archive/deploy-1');
  await sealed.apply({ event: 'intend', intent: { ...intent, operation: 'deploy-2' } });
  expect(await sealed.archive()).toMatchObject([{ operation: 'deploy-1', messages: reply.shares }]);
});
