import { randomUUID } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test } from 'vitest';
import { mapLimited } from '../../../src/lib/map-limited.js';
import { openBucket, withOriginals } from '../../../src/object-storage/index.js';
import type { SnapshotStorage } from '../../../src/schema/index.js';
import { ObjectCopies } from '../../../src/snapshots/index.js';
import { assertConditionalWrites, OperationLock } from '../../../src/state/index.js';
import type { Handler } from '../aws/trouble.js';
import { kept } from '../snapshots/kept.js';
import { storeContract } from '../state/store-contract.js';
import { administratorOf, probeOf } from './backup-bucket.js';
import { bucketContract, randomFile } from './bucket-contract.js';
import { newBucket, type S3Server, storeAt, through } from './s3-servers.js';

const MIB = 1024 ** 2;
/** Sizes of an archive, with the most bytes that are sent in one request. */
const UPLOADS = [
  ['in one request', 3 * MIB, 5 * MIB],
  ['in parts', 17 * MIB, MIB],
] as const;

/** What stores and copies need of a real server with the API of S3. */
export function serverContract(name: string, server: S3Server, { encrypts }: { readonly encrypts: boolean }): void {
  const storeIn = (bucket: string) => storeAt(server.url, bucket, { encrypts });
  const storageIn = (bucket: string) => ({ ...probeOf(server.url, bucket).storage, server_side_encryption: encrypts });

  describe.each([
    ['without versioning', false],
    ['with versioning', true],
  ])('%s', (_, isVersioned) => {
    const bucket = () => newBucket(server, { isVersioned });
    bucketContract(name, async () => openBucket(storageIn(await bucket()), 1));
    storeContract(name, async () => storeIn(await bucket()));

    test('one operator at a time holds the lock', async () => {
      const shared = await bucket();
      await assertConditionalWrites(storeIn(shared));
      const acquire = () => OperationLock.acquire(storeIn(shared), { operation: 'deploy' });
      const lock = await acquire();
      await expect(acquire()).rejects.toMatchObject({ code: 'QRT-LOCKED' });
      await lock.release();
      await (await acquire()).release();
    });
  });

  test('lists more keys and versions than fit on a page, also from a given key on', async () => {
    const bucket = openBucket(storageIn(await newBucket(server, { isVersioned: true })), 1);
    onTestFinished(() => bucket.close());
    const keys = Array.from({ length: 1_050 }, (_, index) => `a/${10 + Math.floor(index / 30)}/${1_000 + index}`);
    await mapLimited(keys, (key) => bucket.put(key, Buffer.from('1')), 8);
    for (const view of [bucket, withOriginals(bucket)]) {
      expect(await view.list('a/')).toEqual(keys);
      expect(await view.list('a/', 'a/11')).toEqual(keys.slice(30));
      expect(await view.list('a/', 'a/11/1040')).toEqual(keys.slice(41));
    }
  });

  test('a missing bucket is no conflict, and no empty store', async () => {
    const store = storeIn(randomUUID());
    await expect(store.get('lock')).rejects.toMatchObject({ code: 'QRT-STORE' });
    await expect(store.put('lock', Buffer.from('1'), { etag: '"1"' })).rejects.toMatchObject({ code: 'QRT-STORE' });
  });

  test.each(UPLOADS)('an upload %s that is damaged on its way is not stored', async (_, size, largestRequest) => {
    const [Bucket, file] = [await newBucket(server), { ...(await randomFile(size)), largestRequest }];
    let damages = true;
    const line: Handler = (question, pass) => {
      if (damages && question.body.length > MIB) question.body.writeUInt8(question.body.readUInt8(1_000) ^ 1, 1_000);
      return pass(question);
    };
    const bucket = openBucket({ ...storageIn(Bucket), endpoint: await through(line, server) }, 1);
    const s3 = administratorOf(server.url);
    onTestFinished(async () => void (await Promise.all([bucket.close(), s3.destroy()])));
    await expect(bucket.upload('file', file, { absent: true })).rejects.toThrow(/content-md5/i);
    expect([await bucket.list(''), (await s3.listMultipartUploads({ Bucket })).Uploads ?? []]).toEqual([[], []]);
    damages = false;
    await bucket.upload('file', file, { absent: true });
    expect(await bucket.list('')).toEqual(['file']);
  });

  test.each(UPLOADS)('a file that was damaged on the disk is not uploaded %s', async (_, size, largestRequest) => {
    const bucket = openBucket(storageIn(await newBucket(server)), 1);
    onTestFinished(() => bucket.close());
    const file = { ...(await randomFile(size)), largestRequest, sha256: '0'.repeat(64) };
    await expect(bucket.upload('file', file)).rejects.toThrow(/checksum/i);
    expect(await bucket.list('')).toEqual([]);
  });
}

/**
 * A node copies snapshots with its own key, and a restore reads them back after that key has overwritten and deleted them.
 *
 * @param prepare a protected bucket, and the credentials file of its nodes
 */
export function copiesContract(prepare: () => Promise<{ storage: SnapshotStorage; credentials: string }>): void {
  test.each(UPLOADS)('a snapshot that a node has copied %s outlasts that node', async (_, size, largest) => {
    const prepared = await prepare();
    const storage = { ...prepared.storage, credentials_id: 'node' };
    const credentials = async () => prepared.credentials;
    const [{ manifest: small }, { path, bytes, sha256 }] = [await kept(), await randomFile(size)];
    const manifest = { ...small, size, sha256 };
    const copies = new ObjectCopies(storage, manifest.cluster_id, { credentials, largest });
    const restore = new ObjectCopies(storage, manifest.cluster_id, { credentials, view: withOriginals });
    const node = openBucket(storage, 1, credentials);
    onTestFinished(async () => void (await Promise.all([copies, restore, node].map((one) => one.close()))));
    await copies.put(manifest, path);
    // As after a lost reply.
    await copies.put(manifest, path);
    expect(await copies.list()).toMatchObject([{ id: manifest.id }]);
    expect((await buffer(await copies.archive(manifest))).equals(bytes)).toBe(true);

    const root = `${storage.prefix}${manifest.cluster_id}/`;
    for (const key of await node.list(root)) await node.put(key, Buffer.from('forged'));
    await copies.remove(manifest);
    await expect(node.deleteVersions(root, () => true)).rejects.toThrow(/denied|WORM|not entitled/i);
    expect(await restore.list()).toMatchObject([{ id: manifest.id }]);
    expect(await restore.manifest(manifest)).toEqual(manifest);
    expect((await buffer(await restore.archive(manifest))).equals(bytes)).toBe(true);
  });
}
