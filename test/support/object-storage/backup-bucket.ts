import { createHash } from 'node:crypto';
import { S3 } from '@aws-sdk/client-s3';
import { lifecycleFor, policyFor } from '../../../src/operations/deploy/bucket-settings.js';
import { snapshotStorage } from '../../../src/schema/index.js';

const DAYS = 28;
const NO_SECRETS = { accessKeyId: 'tests', secretAccessKey: 'of-no-use-elsewhere' };

/** The client of a bucket's administrator on a server of the tests. Ceph 16 needs an MD5 with every setting. */
export function administratorOf(endpoint: string): S3 {
  const s3 = new S3({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials: NO_SECRETS });
  s3.middlewareStack.add(
    (next) => (args) => {
      const { body, headers } = args.request as { body?: unknown; headers: Record<string, string> };
      if (typeof body === 'string') headers['content-md5'] = createHash('md5').update(body).digest('base64');
      return next(args);
    },
    { step: 'build' },
  );
  return s3;
}

/** A request to probe this bucket for the default retention. */
export function probeOf(endpoint: string | null, bucket: string, prefix = '') {
  const settings = { region: 'us-east-1', kms_key_id: null, credentials_file: null, server_side_encryption: false };
  return { storage: snapshotStorage.parse({ ...settings, endpoint, bucket, prefix }), days: DAYS };
}

/** How a bucket keeps the nodes from deleting versions. */
interface Protection {
  /** Default retention of Object Lock, or `enabled` for none. */
  readonly lock?: { readonly Mode: 'COMPLIANCE' | 'GOVERNANCE'; readonly Days: number } | 'enabled';
  /** ARN of the nodes' user, for a bucket policy. */
  readonly user?: string;
  readonly prefix?: string;
}

/** For moto, which enforces no policy. */
export const LOCKED: Protection = { lock: { Mode: 'COMPLIANCE', Days: DAYS } };

/** Creates a bucket with the settings that a refused deploy prints. */
export async function createBackupBucket(endpoint: string, Bucket: string, protection: Protection): Promise<void> {
  const { lock, user, prefix } = protection;
  const [s3, wanted] = [administratorOf(endpoint), probeOf(endpoint, Bucket, prefix)];
  await s3.createBucket({ Bucket, ...(lock && { ObjectLockEnabledForBucket: true }) });
  await s3.putBucketVersioning({ Bucket, VersioningConfiguration: { Status: 'Enabled' } });
  await s3.putBucketLifecycleConfiguration({ Bucket, LifecycleConfiguration: lifecycleFor(wanted) });
  if (typeof lock === 'object') {
    const ObjectLockConfiguration = { ObjectLockEnabled: 'Enabled' as const, Rule: { DefaultRetention: lock } };
    await s3.putObjectLockConfiguration({ Bucket, ObjectLockConfiguration });
  }
  if (user) {
    const policy = policyFor(wanted);
    const Statement = policy.Statement.map((statement) => ({ ...statement, Principal: { AWS: [user] } }));
    await s3.putBucketPolicy({ Bucket, Policy: JSON.stringify({ ...policy, Statement }) });
  }
  s3.destroy();
}
