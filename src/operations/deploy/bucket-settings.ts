// The settings with which a user's bucket passes the probe.
import { AUDIT_ARCHIVE_DIR, AUDIT_RETENTION_DAYS, type BucketProbeRequest, partitionOf } from '../../schema/index.js';

type Wanted = Pick<BucketProbeRequest, 'storage' | 'days'>;

/** The service behind an endpoint, if it needs other settings than Amazon S3. */
export function serviceAt(endpoint: string | null): 'backblaze' | 'hetzner' | undefined {
  const host = endpoint !== null && URL.canParse(endpoint) ? new URL(endpoint).hostname : '';
  if (host.endsWith('.backblazeb2.com')) return 'backblaze';
  return host.endsWith('.your-objectstorage.com') ? 'hetzner' : undefined;
}

/** Lifecycle rules, as `aws s3api put-bucket-lifecycle-configuration` takes them. */
export function lifecycleFor({ storage: { prefix, endpoint }, days }: Wanted) {
  const markers = { Expiration: { ExpiredObjectDeleteMarker: true } };
  const backups = {
    ID: 'quorate-backups',
    Status: 'Enabled' as const,
    Filter: { Prefix: prefix },
    NoncurrentVersionExpiration: { NoncurrentDays: days },
    AbortIncompleteMultipartUpload: { DaysAfterInitiation: 2 },
  };
  const audit = {
    ID: 'quorate-audit',
    Status: 'Enabled' as const,
    Filter: { Prefix: `${prefix}${AUDIT_ARCHIVE_DIR}` },
    Expiration: { Days: AUDIT_RETENTION_DAYS },
  };
  // Backblaze B2 accepts the expiry of objects and that of delete markers only as a pair with the same prefix.
  if (serviceAt(endpoint) === 'backblaze')
    return { Rules: [backups, audit, { ...audit, ID: 'quorate-audit-markers', ...markers }] };
  return { Rules: [{ ...backups, ...markers }, audit] };
}

/** The policy of the nodes' access key or role. */
export function policyFor({ storage: { bucket, prefix, endpoint, region } }: Wanted) {
  const arn = `arn:${partitionOf(region ?? '')}:s3:::${bucket}`;
  const [objects, audit] = [`${arn}/${prefix}*`, `${arn}/${prefix}${AUDIT_ARCHIVE_DIR}*`];
  const statement = (Sid: string, Effect: string, Resource: string | string[], ...actions: string[]) => ({
    Sid,
    Effect,
    Action: actions.map((action) => `s3:${action}`),
    Resource,
  });
  // SeaweedFS takes the prefix of a listing for its resource.
  const listed = endpoint === null ? arn : [arn, objects];
  const uses = ['GetObject', 'GetObjectVersion', 'PutObject', 'DeleteObject', 'AbortMultipartUpload'];
  // Other servers reject a policy with a condition key that they do not know.
  const writeOnce = {
    ...statement('WriteAuditOnce', 'Deny', audit, 'PutObject'),
    Condition: { Null: { 's3:if-none-match': 'true' } },
  };
  const Statement = [
    statement('List', 'Allow', listed, 'ListBucket', 'ListBucketVersions', 'GetLifecycleConfiguration'),
    statement('Use', 'Allow', objects, ...uses),
    // MinIO lets `s3:DeleteObject` delete versions too, unless that is denied.
    statement('KeepVersions', 'Deny', objects, 'DeleteObjectVersion'),
    statement('KeepAudit', 'Deny', audit, 'DeleteObject'),
    ...(endpoint === null ? [writeOnce] : []),
  ];
  return { Version: '2012-10-17', Statement };
}
