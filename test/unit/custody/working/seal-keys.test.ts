import { expect, test } from 'vitest';
import { ensureStaticSealKey, staticSealKeys, WorkingStore } from '../../../../src/custody/index.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

/** The keys after a deploy with this id. */
async function deployed(working: WorkingStore, id: string) {
  await ensureStaticSealKey(working, id);
  return await staticSealKeys(working, id);
}

const ids = (keys: readonly { readonly id: string }[]) => keys.map(({ id }) => id);

test('each new name gets a key of 32 bytes, which stays, and the newest other key comes with it', async () => {
  const working = new WorkingStore(new MemoryStore());
  const [first] = await deployed(working, '1');
  expect(Buffer.from(first?.key ?? '', 'base64')).toHaveLength(32);
  expect(await deployed(working, '1')).toEqual([first]);
  const second = await deployed(working, '2');
  expect(second).toEqual([{ id: '2', key: expect.not.stringContaining(first?.key ?? '') }, first]);
  expect(ids(await deployed(working, '3'))).toEqual(['3', '2']);
  expect(await deployed(working, '1')).toEqual([first, { id: '3', key: expect.any(String) }]);
});

test('a key that no deploy has made is not made up', async () => {
  await expect(staticSealKeys(new WorkingStore(new MemoryStore()), '1')).rejects.toMatchObject({
    code: 'QRT-SEAL-KEY-LOST',
  });
});
