import { BlobContainer } from './azure/bucket.js';
import type { Bucket, BucketConfig, Credentials } from './bucket.js';
import { GoogleBucket } from './google/bucket.js';
import { S3Bucket } from './s3/bucket.js';
import { SftpBucket } from './sftp/bucket.js';

const SERVICES = { azure: BlobContainer, google: GoogleBucket };

/**
 * Opens the configured bucket; it connects when it is first used. Only this function chooses the kind of storage.
 *
 * @param attempts how often a request is sent, the first time included. Not for uploads of files, nor for SFTP.
 * @param credentials needed where the config has a `credentials_id` or a `service`
 */
export function openBucket(config: BucketConfig, attempts: number, credentials: Credentials = missing): Bucket {
  const { sftp, service, endpoint, bucket, region } = config;
  if (service && endpoint && bucket) return new SERVICES[service]({ endpoint, bucket }, attempts, credentials);
  if (sftp) return new SftpBucket(sftp, credentials);
  if (bucket === undefined || region === undefined) throw new Error('expected a bucket and its region, or a directory');
  return new S3Bucket({ ...config, bucket, region }, attempts, config.credentials_id ? credentials : undefined);
}

async function missing(): Promise<string> {
  throw new Error('the storage needs credentials, and none were given');
}
