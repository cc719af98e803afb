import { randomUUID } from 'node:crypto';
import { describe, expect, onTestFinished, test } from 'vitest';
import { WorkingStore } from '../../../src/custody/index.js';
import { openBucket, probeProtection, putAuditFile } from '../../../src/object-storage/index.js';
import { assertProtected } from '../../../src/operations/deploy/bucket-faults.js';
import { lifecycleFor } from '../../../src/operations/deploy/bucket-settings.js';
import { probeBucket } from '../../../src/operations/set-up/probe-bucket.js';
import type { QuorateError } from '../../../src/schema/index.js';
import { assertConditionalWrites, OperationLock } from '../../../src/state/index.js';
import { administratorOf, createBackupBucket, probeOf } from '../../support/object-storage/backup-bucket.js';
import { randomFile } from '../../support/object-storage/bucket-contract.js';
import { HAS_APT, NODE_USER, withCeph } from '../../support/object-storage/ceph.js';
import {
  credentialsOf,
  HAS_MICROMAMBA,
  newBucket,
  storeAt,
  through,
  withSeaweed,
} from '../../support/object-storage/s3-servers.js';
import { backblazeB2, cloudflareR2, hetzner } from '../../support/object-storage/s3-services.js';
import { copiesContract } from '../../support/object-storage/server-contract.js';

const ADMINISTRATOR = credentialsOf('tests');
const at = (endpoint: string, bucket: string) => ({ endpoint, bucket, region: 'us-east-1', prefix: '' });

/** The fix that a deploy prints for a key with too many permissions. No request is sent to the endpoint. */
function printedFix(endpoint: string, bucket: string): string {
  try {
    assertProtected(probeOf(endpoint, bucket), { faults: ['versions-deletable'] });
  } catch (error) {
    return (error as QuorateError).fix;
  }
  throw new Error('the bucket was accepted');
}

/** What `store move` checks, and what a deploy then does. */
async function holdsStore(endpoint: string, bucket: string, region: string): Promise<void> {
  await expect(assertConditionalWrites(storeAt(endpoint, bucket, { region, encrypts: true }))).rejects.toMatchObject({
    fix: expect.stringContaining('--no-server-side-encryption'),
  });
  const store = storeAt(endpoint, bucket, { region });
  await assertConditionalWrites(store);
  await new WorkingStore(store).check({ erases: true });
  const lock = await OperationLock.acquire(store, { operation: 'deploy' });
  await expect(OperationLock.acquire(store, { operation: 'deploy' })).rejects.toMatchObject({ code: 'QRT-LOCKED' });
  await lock.release();
  await store.forgetEarlier('lock');
  expect(await store.list('')).toEqual(['lock']);
}

describe.runIf(HAS_MICROMAMBA)('in front of SeaweedFS,', () => {
  const seaweed = withSeaweed();

  describe('Cloudflare R2', () => {
    test('holds a store, which erases although every reply has a version id', async () => {
      await holdsStore(await through(cloudflareR2(), seaweed), await newBucket(seaweed), 'auto');
    });

    test('accepts the checksums of an upload, also in parts', async () => {
      const bucket = openBucket(probeOf(await through(cloudflareR2(), seaweed), await newBucket(seaweed)).storage, 1);
      onTestFinished(() => bucket.close());
      const file = await randomFile(9 * 1024 ** 2);
      await bucket.upload('one', file, { absent: true });
      await bucket.upload('parts', { ...file, largestRequest: 1 }, { absent: true });
      expect(await bucket.list('')).toEqual(['one', 'parts']);
    });

    test('is refused for backups because it has no versioning, and the probe leaves nothing', async () => {
      const [endpoint, bucket] = [await through(cloudflareR2(), seaweed), await newBucket(seaweed)];
      await expect(probeBucket(at(endpoint, bucket), ADMINISTRATOR)).rejects.toMatchObject({
        code: 'QRT-BUCKET-UNPROTECTED',
        message: expect.stringContaining('the storage has no versioning'),
        fix: expect.stringMatching(/^Keep the backups on a backup server/),
      });
      expect(await storeAt(seaweed.url, bucket).list('')).toEqual([]);
    });

    test('rejects a region of AWS, which the fix names', async () => {
      const store = storeAt(await through(cloudflareR2(), seaweed), 'acme', { region: 'eu-west-1' });
      await expect(store.get('lock')).rejects.toMatchObject({ fix: expect.stringContaining('--region') });
    });
  });

  describe('Backblaze B2', () => {
    const B2 = 'https://s3.eu-central-003.backblazeb2.com';

    /** A bucket with the rules that are printed for this endpoint, and the key that is printed for B2. */
    async function prepared(printedFor = B2) {
      const Bucket = await newBucket(seaweed, { isVersioned: true });
      const administered = await through(backblazeB2(), seaweed);
      const s3 = administratorOf(administered);
      onTestFinished(() => s3.destroy());
      const LifecycleConfiguration = lifecycleFor(probeOf(printedFor, Bucket));
      await s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration });
      const capabilities = /b2 key create .* (\S+)$/m.exec(printedFix(B2, Bucket))?.[1]?.split(',') ?? [];
      const endpoint = await through(backblazeB2(capabilities), seaweed);
      const storage = { ...probeOf(endpoint, Bucket).storage, server_side_encryption: true };
      return { Bucket, endpoint, administered, storage, credentials: ADMINISTRATOR };
    }

    copiesContract(prepared);

    test('init accepts the printed rules and key, and no key that can delete versions', async () => {
      const { Bucket, endpoint, administered } = await prepared();
      expect(await probeBucket(at(endpoint, Bucket), ADMINISTRATOR)).toBe(true);
      expect(await probeProtection(probeOf(administered, Bucket))).toEqual({ faults: ['versions-deletable'] });
    });

    test('rejects the rules that are printed for other storage', async () => {
      await expect(prepared('https://s3.example.net')).rejects.toThrow('the exact same prefix');
    });

    test('takes the audit log without a condition', async () => {
      const bucket = openBucket((await prepared()).storage, 1);
      onTestFinished(() => bucket.close());
      await putAuditFile(bucket, '', { name: 'one', body: Buffer.from('line') });
      expect(await bucket.list('')).toEqual(['audit/one']);
    });

    test('is refused for a store because it has no conditional writes, and the check leaves nothing', async () => {
      const { Bucket, administered } = await prepared();
      const store = storeAt(administered, Bucket, { encrypts: true });
      await expect(assertConditionalWrites(store)).rejects.toMatchObject({
        code: 'QRT-STORE-CONDITIONS',
        message: expect.stringContaining('does not implement conditional writes'),
        fix: expect.stringContaining('--ssh'),
      });
      expect(await store.list('')).toEqual([]);
    });
  });
});

describe.runIf(HAS_APT)('in front of Ceph, Hetzner', () => {
  const ceph = withCeph();

  /** A bucket with the printed settings. The nodes' user stands for a key of another project. */
  async function prepared() {
    const [endpoint, Bucket] = [await through(hetzner, ceph), randomUUID()];
    await createBackupBucket(ceph.url, Bucket, {});
    const printed = /\{.*\}/.exec(printedFix('https://fsn1.your-objectstorage.com', Bucket))?.[0] ?? '';
    const Policy = printed.replaceAll('arn:aws:iam:::user/pPROJECT_ID:ACCESS_KEY', NODE_USER.arn);
    const s3 = administratorOf(endpoint);
    onTestFinished(() => s3.destroy());
    await s3.putBucketPolicy({ Bucket, Policy });
    return { Bucket, endpoint, storage: probeOf(endpoint, Bucket).storage, credentials: NODE_USER.credentials };
  }

  copiesContract(prepared);

  test("init accepts the printed policy without encryption, and no key of the bucket's project", async () => {
    const { Bucket, endpoint, credentials } = await prepared();
    expect(await probeBucket(at(endpoint, Bucket), credentials)).toBe(false);
    await expect(probeBucket(at(endpoint, Bucket), ADMINISTRATOR)).rejects.toMatchObject({
      code: 'QRT-BUCKET-UNPROTECTED',
    });
  });

  test('holds a store in a bucket without versioning', async () => {
    await holdsStore(await through(hetzner, ceph), await newBucket(ceph), 'fsn1');
  });

  test('is refused for a store in a bucket with versioning', async () => {
    const store = storeAt(await through(hetzner, ceph), await newBucket(ceph, { isVersioned: true }));
    await expect(assertConditionalWrites(store)).rejects.toMatchObject({
      code: 'QRT-STORE-CONDITIONS',
      fix: expect.stringContaining('never had versioning'),
    });
  });
});
