import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { WorkingStore } from '../../../../src/custody/index.js';
import { DiskStore } from '../../../../src/state/index.js';
import { FaultyStore } from '../../../support/state/faulty-store.js';
import { MemoryStore } from '../../../support/state/memory-store.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

test('a check tries the store and leaves nothing in it', async () => {
  const store = new DiskStore(await temporaryDir());
  await new WorkingStore(store).check();
  expect(await store.list('')).toEqual([]);
});

test('a check refuses a directory that is not writable, with the reason and the fix', async () => {
  const dir = await temporaryDir();
  await writeFile(join(dir, 'lab'), 'a file where the folder should be');
  await expect(new WorkingStore(new DiskStore(join(dir, 'lab'))).check()).rejects.toMatchObject({
    code: 'QRT-WORKING-STORE',
    message: expect.stringContaining(join(dir, 'lab')),
    fix: expect.stringContaining('Nothing was changed'),
  });
});

class ForgetfulStore extends MemoryStore {
  override async get() {
    return undefined;
  }
}

class StickyStore extends MemoryStore {
  override async delete() {}
}

class GarblingStore extends MemoryStore {
  override async get(key: string) {
    const value = await super.get(key);
    return value && { ...value, body: value.body.subarray(1) };
  }
}

test.each([
  ['forgets', new ForgetfulStore()],
  ['does not delete', new StickyStore()],
  ['garbles', new GarblingStore()],
])('a check refuses a store that %s', async (_, store) => {
  await expect(new WorkingStore(store).check()).rejects.toMatchObject({ code: 'QRT-WORKING-STORE' });
});

test('a check refuses a store that fails to write', async () => {
  const store = new FaultyStore(new MemoryStore());
  store.failNextPut('before');
  await expect(new WorkingStore(store).check()).rejects.toMatchObject({ code: 'QRT-WORKING-STORE' });
});

const document = z.object({ made: z.number() });

test('concurrent callers that create the same document all get the same one', async () => {
  const working = new WorkingStore(new MemoryStore());
  const all = await Promise.all([1, 2, 3].map((made) => working.ensure('one', document, async () => ({ made }))));
  expect(new Set(all.map(({ made }) => made)).size).toBe(1);
  expect(await working.read('one', document)).toEqual(all[0]);
});

test('deleting a document is an error if the document is still there', async () => {
  const working = new WorkingStore(new StickyStore());
  await working.write('bootstrap', { made: 1 });
  await expect(working.delete('bootstrap')).rejects.toMatchObject({ code: 'QRT-WORKING-STORE' });
});
