import { randomUUID } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { probeProtection } from '../../../src/object-storage/index.js';
import { policyFor } from '../../../src/operations/deploy/bucket-settings.js';
import { probeBucket } from '../../../src/operations/set-up/probe-bucket.js';
import { assertConditionalWrites } from '../../../src/state/index.js';
import { createBackupBucket, LOCKED, probeOf } from '../../support/object-storage/backup-bucket.js';
import {
  credentialsOf,
  HAS_MICROMAMBA,
  newBucket,
  storeAt,
  withMinio,
} from '../../support/object-storage/s3-servers.js';
import { copiesContract, serverContract } from '../../support/object-storage/server-contract.js';

describe.runIf(HAS_MICROMAMBA)('MinIO', () => {
  const minio = withMinio();

  /** A bucket with the printed settings, and a user with the printed policy. */
  async function prepared(protection: Parameters<typeof createBackupBucket>[2] = { lock: 'enabled' }) {
    const location = { bucket: randomUUID(), region: 'us-east-1', prefix: 'vault/', endpoint: minio.url };
    const request = probeOf(minio.url, location.bucket, location.prefix);
    await createBackupBucket(minio.url, location.bucket, { ...protection, prefix: location.prefix });
    return { ...request, location, credentials: await minio.userWith(policyFor(request)) };
  }

  serverContract('MinIO', minio, { encrypts: false });
  copiesContract(prepared);

  test('init accepts the printed settings, and finds out that the server cannot encrypt', async () => {
    const { location, ...request } = await prepared();
    expect(await probeBucket(location, request.credentials)).toBe(false);
    expect(await probeProtection(request)).toEqual({ faults: [] });
    const encrypted = { ...request.storage, server_side_encryption: true };
    expect(await probeProtection({ ...request, storage: encrypted })).toMatchObject({ cause: 'encryption' });
  });

  test('without Object Lock, init reports the forced deletion', async () => {
    const { location, credentials } = await prepared({});
    await expect(probeBucket(location, credentials)).rejects.toMatchObject({
      code: 'QRT-BUCKET-UNPROTECTED',
      fix: expect.stringContaining('--with-lock'),
    });
  });

  test.each([
    [{ lock: 'enabled' } as const, ['versions-deletable']],
    [LOCKED, []],
  ])("with the administrator's key and %j, the probe finds %j", async (protection, faults) => {
    const request = { ...(await prepared(protection)), credentials: credentialsOf('tests') };
    expect(await probeProtection(request)).toEqual({ faults });
  });

  test('a store that asks for encryption is told the option', async () => {
    const store = storeAt(minio.url, await newBucket(minio), { encrypts: true });
    const rejected = { code: 'QRT-STORE', fix: expect.stringContaining('--no-server-side-encryption') };
    await expect(assertConditionalWrites(store)).rejects.toMatchObject(rejected);
    await expect(store.put('lock', Buffer.from('1'), { absent: true })).rejects.toMatchObject(rejected);
  });

  test('a wrong region is reported as such', async () => {
    const { location, credentials } = await prepared();
    await expect(probeBucket({ ...location, region: 'eu-west-1' }, credentials)).rejects.toMatchObject({
      fix: expect.stringContaining('not in the region eu-west-1'),
    });
    await expect(storeAt(minio.url, location.bucket, { region: 'eu-west-1' }).get('lock')).rejects.toMatchObject({
      fix: expect.stringContaining('--region'),
    });
  });
});
