// What must outlast every machine: the seal key, the copies of snapshots and the audit log.
import type { KmsKey } from '@cdktf/provider-aws/lib/kms-key/index.js';
import type { S3Bucket } from '@cdktf/provider-aws/lib/s3-bucket/index.js';
import type { Construct } from 'constructs';
import { AUDIT_ARCHIVE_DIR } from '../../schema/index.js';
import { Audit } from '../audit.js';
import type { SnapshotStorage } from '../object-storage.js';
import type { Placement, PlacementRequest } from '../placement.js';
import type { Snapshots } from '../snapshots.js';
import { storageDays } from '../storage-days.js';
import { type BucketProps, copyToAccount, protectedBucket, protectFormerBucket } from './bucket.js';
import type { AwsResources } from './handles.js';
import { protectedKey, protectFormerKey, replicaOf } from './key.js';
import type { NodeRole } from './node-role.js';
import type { AwsPlatformProps } from './platform-props.js';

type Stores = Pick<Placement, 'storage' | 'audit'> &
  Partial<Pick<AwsResources, 'storageKey' | 'snapshotBucket' | 'auditBucket'>>;
type Periods = Pick<BucketProps, 'expiry' | 'retainDays' | 'lockDays'>;

interface Keys {
  readonly isProtected: boolean;
  readonly account: string;
  readonly partition: string;
  readonly breakGlassRole: string;
  readonly environment: string;
  readonly renewsPolicy: boolean;
}

/** Creates the seal key, unless the stack specifies a seal. */
export function sealOf(
  scope: Construct,
  props: AwsPlatformProps,
  { seal }: PlacementRequest,
  node: NodeRole,
  { environment, ...owner }: Keys,
) {
  const { region } = props;
  if (seal?.type === 'transit' && !('address' in seal.options))
    throw new Error('Seal.transit() only works on the local platform; on AWS leave the seal out');
  if (seal?.former !== undefined) {
    throw new Error(
      `On AWS a cluster cannot be moved to another seal yet, received ${seal.type} after ${seal.former.type}`,
    );
  }
  if (seal !== undefined) {
    if (owner.isProtected) protectFormerKey(scope, 'seal');
    const isHere = seal.type === 'awskms' && seal.options['region'] === region && !seal.options['endpoint'];
    const keyId = isHere ? seal.options['kms_key_id'] : undefined;
    return { stanza: { type: seal.type, options: seal.options }, keyId };
  }
  const alias = `quorate-${environment}-seal`;
  const key = protectedKey(scope, 'seal', {
    alias,
    description: 'Unseals the cluster. Whoever destroys it destroys the cluster and all of its snapshots.',
    ...owner,
    isMultiRegion: props.sealReplicaRegion !== undefined,
    users: {
      sid: 'NodesUnseal',
      actions: ['kms:Encrypt', 'kms:Decrypt', 'kms:DescribeKey'],
      condition: { ArnEquals: { 'aws:PrincipalArn': node.engine.arn } },
    },
  });
  node.mayUnseal(key.arn);
  if (props.sealReplicaRegion) replicaOf(scope, 'seal', key, props.sealReplicaRegion, owner);
  const stanza = { type: 'awskms', region, kmsKeyId: key.arn } as const;
  return { stanza, key, keyId: `alias/${alias}` };
}

/** Creates buckets for copies of snapshots and for audit logs, unless the stack names its own. */
export function storesOf(
  scope: Construct,
  props: AwsPlatformProps,
  { snapshots, environment }: PlacementRequest,
  node: NodeRole,
  keys: Keys,
  sealKey?: KmsKey,
): Stores {
  const { region, auditDays = 0 } = props;
  const ownSnapshots = snapshots?.storage === null;
  if (keys.isProtected && !ownSnapshots) protectFormerBucket(scope, 'snapshots');
  if (keys.isProtected && auditDays === 0) protectFormerBucket(scope, 'audit');
  if (!ownSnapshots && auditDays === 0) {
    if (keys.isProtected) protectFormerKey(scope, 'stores');
    return { storage: snapshots?.storage ?? null };
  }
  const { environment: _, ...owner } = keys;
  const key = protectedKey(scope, 'stores', {
    alias: `quorate-${environment}-stores`,
    description: 'Encrypts what is kept of the cluster: copies of its snapshots, audit logs.',
    ...owner,
    // Nodes that write and operators that restore use the key through S3 only, if their own IAM policies allow it.
    users: {
      sid: 'ByStorage',
      actions: ['kms:Decrypt', 'kms:DescribeKey', 'kms:GenerateDataKey'],
      condition: { StringEquals: { 'kms:ViaService': `s3.${region}.amazonaws.com` } },
    },
  });
  const own = (id: string, periods: Periods) =>
    protectedBucket(scope, id, {
      name: bucketName(keys, id),
      isProtected: owner.isProtected,
      keyArn: key.arn,
      neededKeys: sealKey ? [key, sealKey] : [key],
      ...periods,
    });
  const copies = ownSnapshots
    ? snapshotBucketOf(props, snapshots, own, key, scope, node)
    : { storage: snapshots?.storage ?? null };
  if (auditDays === 0) return { ...copies, storageKey: key };
  const bucket = own('audit', { expiry: { prefix: '', days: auditDays }, retainDays: 0, lockDays: 0 });
  node.mayShipAudit(bucket.arn, key.arn);
  return {
    ...copies,
    storageKey: key,
    auditBucket: bucket,
    audit: Audit.toBucket({ bucket: bucket.bucket, region }),
  };
}

function snapshotBucketOf(
  props: AwsPlatformProps,
  snapshots: Snapshots,
  own: (id: string, periods: Periods) => S3Bucket,
  key: KmsKey,
  scope: Construct,
  node: NodeRole,
): Stores {
  const days = storageDays(snapshots, props);
  const expiry = { prefix: AUDIT_ARCHIVE_DIR, days: days.audit };
  const bucket = own('snapshots', { expiry, retainDays: days.copies, lockDays: days.lock });
  node.mayKeepSnapshots(bucket.arn, key.arn);
  if (props.snapshotCopies) copyToAccount(scope, bucket, key, props.snapshotCopies);
  const storage: SnapshotStorage = {
    bucket: bucket.bucket,
    region: props.region,
    prefix: '',
    endpoint: null,
    kmsKeyId: key.arn,
    credentialsFile: null,
    thinnedBy: 'agent',
  };
  return { storage, snapshotBucket: bucket };
}

export function bucketName({ environment, account }: Keys, id: string): string {
  return `quorate-${environment}-${id}-${account}`;
}
