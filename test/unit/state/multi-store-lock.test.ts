import { expect, test } from 'vitest';
import { currentHolder, DiskStore, MultiStoreLock, OperationLock } from '../../../src/state/index.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const operation = 'deploy-1';

async function original() {
  return { own: new DiskStore(await temporaryDir()), copy: new DiskStore(await temporaryDir()) };
}

test('locks every store, has the fencing token of its own one, and releases all', async () => {
  const { own, copy } = await original();
  await (await OperationLock.acquire(copy, { operation: 'earlier' })).release();
  const lock = await MultiStoreLock.acquire(copy, [own], { operation });
  expect(lock.token).toBe(2);
  for (const store of [own, copy]) expect(await currentHolder(store)).toMatchObject({ operation });
  await lock.assertHeld();
  await lock.release();
  for (const store of [own, copy]) expect(await currentHolder(store)).toBeUndefined();
});

test('is refused when one of the stores is locked, and then keeps no other lock', async () => {
  const { own, copy } = await original();
  const holder = await OperationLock.acquire(own, { operation: 'from the original' });
  await expect(MultiStoreLock.acquire(copy, [own], { operation })).rejects.toMatchObject({
    code: 'QRT-LOCKED',
    message: expect.stringContaining(own.location),
  });
  expect(await currentHolder(copy)).toBeUndefined();
  await holder.release();
});

test('is lost as soon as one of the locks is lost', async () => {
  const { own, copy } = await original();
  const lock = await MultiStoreLock.acquire(copy, [own], { operation });
  await own.delete('lock');
  await OperationLock.acquire(own, { operation: 'another' });
  await expect(lock.assertHeld()).rejects.toMatchObject({ code: 'QRT-LOCK-LOST' });
  expect(lock.lost.aborted).toBe(true);
  await lock.release();
});

test('one of two callers who want the same stores gets all, in whatever order they name them', async () => {
  const { own, copy } = await original();
  const both = await Promise.allSettled([
    MultiStoreLock.acquire(own, [copy], { operation: 'one' }),
    MultiStoreLock.acquire(copy, [own], { operation: 'two' }),
  ]);
  expect(both.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected']);
});
