import { openS3, statusOf } from './client.js';

const ATTEMPTS = 3;

/** Whether a bucket exists in S3 and these credentials may use it. */
export async function bucketExists({ region, bucket }: { region: string; bucket: string }): Promise<boolean> {
  const { HeadBucketCommand } = await import('@aws-sdk/client-s3');
  const client = await openS3({ region, endpoint: null, credentials_file: null }, ATTEMPTS);
  try {
    await client.send(new HeadBucketCommand({ Bucket: bucket }));
    return true;
  } catch (error) {
    // Somebody else's, none, or one of another region.
    if ([301, 403, 404].includes(statusOf(error) ?? 0)) return false;
    throw error;
  } finally {
    client.destroy();
  }
}
