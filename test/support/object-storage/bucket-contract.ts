import { createHash, randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { Bucket } from '../../../src/object-storage/index.js';
import { temporaryDir } from '../state/temporary-dir.js';

/** A file with random bytes, as an upload takes it. */
export async function randomFile(size: number) {
  const [path, bytes] = [join(await temporaryDir(), 'file'), randomBytes(size)];
  await writeFile(path, bytes);
  return { path, size, bytes, sha256: createHash('sha256').update(bytes).digest('hex') };
}

/** What copies of snapshots need of every kind of bucket. @param make an empty bucket */
export function bucketContract(name: string, make: () => Promise<Bucket>): void {
  const open = async () => {
    const bucket = await make();
    onTestFinished(() => bucket.close());
    const read = async (key: string) => buffer((await bucket.get(key)).body);
    const refusal = (call: Promise<unknown>) =>
      call.then(
        () => 'done',
        (error) => bucket.refusalOf(error),
      );
    return { bucket, read, refusal };
  };

  describe(`the contract of buckets, on ${name}`, () => {
    test('returns the bytes that were put last, also none', async () => {
      const { bucket, read } = await open();
      for (const bytes of [randomBytes(100_000), Buffer.from('shorter'), Buffer.alloc(0)]) {
        await bucket.put('a/b/c', bytes);
        expect((await read('a/b/c')).equals(bytes)).toBe(true);
        expect((await bucket.head('a/b/c')).size).toBe(bytes.length);
      }
    });

    test('says that an object is missing, and deletes one that is', async () => {
      const { bucket, refusal } = await open();
      expect(await refusal(bucket.get('a/never'))).toBe('no-object');
      await bucket.put('a/once', Buffer.from('1'));
      await bucket.delete('a/once');
      await bucket.delete('a/once');
      expect(await refusal(bucket.get('a/once'))).toBe('no-object');
    });

    test('uploads a file, and does not replace it when told so', async () => {
      const { bucket, read, refusal } = await open();
      const file = await randomFile(2 * 1024 ** 2 + 17);
      await bucket.upload('a/file', file, { absent: true });
      expect(await refusal(bucket.upload('a/file', await randomFile(5), { absent: true }))).toBe('condition');
      expect((await read('a/file')).equals(file.bytes)).toBe(true);
    });

    test('lets exactly one of many writers create an object', async () => {
      const { bucket, read, refusal } = await open();
      const writes = ['0', '1', '2', '3'].map((text) => bucket.put('a/key', Buffer.from(text), { absent: true }));
      const outcomes = await Promise.all(writes.map(refusal));
      expect(outcomes.toSorted()).toEqual(['condition', 'condition', 'condition', 'done']);
      expect(String(await read('a/key'))).toBe(String(outcomes.indexOf('done')));
    });

    test('lists the keys with a prefix in byte order, also from a given one on', async () => {
      const { bucket } = await open();
      for (const key of ['a/z', 'a/b/c', 'a/b-c', 'a/B', 'ab/c', 'b']) await bucket.put(key, Buffer.from(key));
      expect(await bucket.list('a/')).toEqual(['a/B', 'a/b-c', 'a/b/c', 'a/z']);
      expect(await bucket.list('a/b')).toEqual(['a/b-c', 'a/b/c']);
      expect(await bucket.list('', 'a/c')).toEqual(['a/z', 'ab/c', 'b']);
      expect(await bucket.list('none/')).toEqual([]);
    });

    test('deletes the chosen objects for good, and works again after it was closed', async () => {
      const { bucket } = await open();
      for (const key of ['a/1', 'a/2', 'b/1']) await bucket.put(key, Buffer.from(key));
      await bucket.deleteVersions('a/', ({ key }) => key.endsWith('1'));
      await bucket.close();
      expect(await bucket.list('')).toEqual(['a/2', 'b/1']);
    });
  });
}
