import { expect, test } from 'vitest';
import { FileSigner, WorkingStore } from '../../../src/custody/index.js';
import { BucketStore } from '../../../src/state/index.js';
import { VersionedBucket } from '../../support/state/versioned-bucket.js';

const KEY = 'working/authorities';

/** A signer in a versioned bucket, right before a roll-over forgets the old authorities. */
async function beforeTheEnd() {
  const bucket = await VersionedBucket.open();
  const working = new WorkingStore(new BucketStore(bucket.location()));
  let now = Date.now();
  const signer = new FileSigner(working, 'prod', () => now);
  await signer.prepare();
  const [old = ''] = (await signer.authorities()).client;
  now += 60_000;
  await signer.addAuthorities();
  await signer.signWithNewest();
  const holdsOld = (text: string) => text.includes(JSON.stringify(old).slice(1, -1));
  return { bucket, signer, kept: () => bucket.valuesOf(KEY).map(holdsOld) };
}

test('no version of a bucket has the keys of authorities that were replaced', async () => {
  const { signer, kept } = await beforeTheEnd();
  expect(kept()).toEqual([true, true, true]);
  await signer.dropOldAuthorities();
  expect(kept()).toEqual([false]);
  expect((await signer.authorities()).client).toHaveLength(1);
});

test('a bucket that does not let its versions go is told, with the permission, and the step can be repeated', async () => {
  const { bucket, signer, kept } = await beforeTheEnd();
  bucket.keepsVersions = true;
  await expect(signer.dropOldAuthorities()).rejects.toMatchObject({
    code: 'QRT-STORE-VERSIONS',
    fix: expect.stringContaining('s3:DeleteObjectVersion'),
  });
  bucket.keepsVersions = false;
  await signer.dropOldAuthorities();
  expect(kept().every((isOld) => !isOld)).toBe(true);
});
