import { randomUUID } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { probeProtection } from '../../../src/object-storage/index.js';
import { policyFor } from '../../../src/operations/deploy/bucket-settings.js';
import { probeBucket } from '../../../src/operations/set-up/probe-bucket.js';
import { createBackupBucket, LOCKED, probeOf } from '../../support/object-storage/backup-bucket.js';
import { credentialsOf, HAS_MICROMAMBA, newBucket, withSeaweed } from '../../support/object-storage/s3-servers.js';
import { copiesContract, serverContract } from '../../support/object-storage/server-contract.js';

const MULTIPART = ['s3:CreateMultipartUpload', 's3:UploadPart', 's3:CompleteMultipartUpload'];

describe.runIf(HAS_MICROMAMBA)('SeaweedFS', () => {
  const seaweed = withSeaweed();

  /** A bucket with the printed settings, and a user with the printed policy. */
  async function prepared(prefix = 'vault/', protection = {}, more = MULTIPART) {
    const location = { bucket: randomUUID(), region: 'us-east-1', prefix, endpoint: seaweed.url };
    const { storage, days } = probeOf(seaweed.url, location.bucket, prefix);
    await createBackupBucket(seaweed.url, location.bucket, { ...protection, prefix });
    const policy = policyFor({ storage, days });
    const Statement = policy.Statement.map((one) =>
      one.Sid === 'Use' ? { ...one, Action: [...one.Action, ...more] } : one,
    );
    const credentials = await seaweed.userWith({ ...policy, Statement });
    return { storage: { ...storage, server_side_encryption: true }, days, location, credentials };
  }

  serverContract('SeaweedFS', seaweed, { encrypts: true });
  copiesContract(prepared);

  test.each(['', 'vault/'])('init accepts the printed settings for the prefix %j, with encryption', async (prefix) => {
    const { location, credentials } = await prepared(prefix);
    expect(await probeBucket(location, credentials)).toBe(true);
  });

  test.each([
    [{}, ['versions-deletable']],
    [LOCKED, []],
  ])("with the administrator's key and %j, the probe finds %j", async (protection, faults) => {
    const request = { ...(await prepared('', protection)), credentials: credentialsOf('tests') };
    expect(await probeProtection(request)).toEqual({ faults });
  });

  test('init names the actions that only SeaweedFS needs for multipart uploads', async () => {
    const { location, credentials } = await prepared('', {}, []);
    await expect(probeBucket(location, credentials)).rejects.toMatchObject({
      code: 'QRT-BUCKET-UNPROTECTED',
      fix: expect.stringMatching(MULTIPART.join('.*')),
    });
  });

  test('the probe finds a bucket without versioning', async () => {
    expect(await probeProtection(probeOf(seaweed.url, await newBucket(seaweed)))).toEqual({ faults: ['unversioned'] });
  });
});
