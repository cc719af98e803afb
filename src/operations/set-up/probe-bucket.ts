import { randomUUID } from 'node:crypto';
import { openBucket } from '../../object-storage/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';

/** A place for the copies of snapshots on S3. */
export interface BackupBucket {
  readonly bucket: string;
  readonly region: string;
  /** Empty, or with a slash at its end. */
  readonly prefix: string;
  /** Null for Amazon S3. */
  readonly endpoint: string | null;
}

/**
 * Writes, lists, reads and deletes a small object, as the nodes will.
 *
 * @param credentials the text of an AWS credentials file
 * @returns whether the storage accepts server-side encryption
 * @throws QuorateError `QRT-SNAPSHOT-STORAGE`
 */
export async function probeBucket(location: BackupBucket, credentials: string, encrypts = true): Promise<boolean> {
  const settings = {
    kms_key_id: null,
    credentials_file: null,
    credentials_id: 'given',
    server_side_encryption: encrypts,
  };
  const bucket = openBucket({ ...location, ...settings }, 2, async () => credentials);
  const key = `${location.prefix}probe-${randomUUID()}`;
  try {
    await bucket.put(key, Buffer.from('Quorate tests its access'));
    await bucket.list(key);
    (await bucket.get(key)).body.destroy();
    await bucket.delete(key);
    return encrypts;
  } catch (error) {
    if (encrypts && bucket.refusalOf(error) === 'encryption') return await probeBucket(location, credentials, false);
    const fix = 'Create the bucket, and use an access key that may list, read, write and delete there.';
    throw new QuorateError('QRT-SNAPSHOT-STORAGE', `${bucket.url} cannot be used: ${reasonOf(error)}`, fix);
  } finally {
    await bucket.close();
  }
}
