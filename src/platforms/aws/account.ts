import { openAccount, openEc2 } from '../../cloud-clients/aws/index.js';
import { bucketExists } from '../../object-storage/index.js';
import type { ImageAccount, StoredObject } from '../platform.js';
import { retireImages } from './image/images.js';
import { needsOf, POLICY_SIZE } from './permissions/index.js';
import { preflight } from './preflight/preflight.js';

/** The AWS account that the caller's credentials belong to. */
export const awsAccount: ImageAccount = {
  preflight,
  permissions: (stack, configuration, store) => {
    const needs = needsOf(stack, configuration, store);
    const notes = Object.entries(needs.permissions)
      .filter(([, policies]) => policies.length > 1)
      .map(
        ([who, { length }]) => `${who}: ${length} policies, because a managed policy holds ${POLICY_SIZE} characters`,
      );
    return { ...needs, notes };
  },
  isWhole,
  pruneImages: async (region, needed) => await retireImages(await openEc2({ region }), needed, Date.now()),
};

/** Knows the objects that stacks protect: buckets and keys. */
export async function isWhole({ type, id, region }: StoredObject): Promise<boolean> {
  if (type === 'aws_s3_bucket') return await bucketExists({ region, bucket: id });
  if (type !== 'aws_kms_key' && type !== 'aws_kms_replica_key') return false;
  return (await (await openAccount({ region })).keyState(id)) === 'Enabled';
}
