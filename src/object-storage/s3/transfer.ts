import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { type ObjectStorage, serviceUrl } from '../../schema/index.js';
import { encryptionOf, openS3 } from './client.js';

/** The client repeats no request whose body is a stream, so a failed upload is begun again here. */
const UPLOADS = 2;
/** Seconds within which a download has to begin. */
const VALID_SECONDS = 900;

type Location = Pick<ObjectStorage, 'bucket' | 'region' | 'endpoint' | 'credentials_file' | 'kms_key_id'>;

/** Uploads a file in one request, which S3 takes up to 5 GB, and has S3 check that it arrived whole. */
export async function uploadFile(
  config: Location,
  key: string,
  { from, sha256 }: { readonly from: string; readonly sha256: string },
  signal: AbortSignal,
): Promise<void> {
  const { PutObjectCommand } = await import('@aws-sdk/client-s3');
  const client = await openS3(config, 1);
  const object = {
    Bucket: config.bucket,
    Key: key,
    ContentLength: (await stat(from)).size,
    ChecksumSHA256: Buffer.from(sha256, 'hex').toString('base64'),
    ...encryptionOf(config),
  };
  try {
    for (let left = UPLOADS - 1; ; left -= 1) {
      try {
        const put = new PutObjectCommand({ ...object, Body: createReadStream(from) });
        return void (await client.send(put, { abortSignal: signal }));
      } catch (error) {
        signal.throwIfAborted();
        if (left === 0) throw error;
      }
    }
  } finally {
    client.destroy();
  }
}

/**
 * URL from which anybody can download an object of Amazon's S3 without credentials, if the download begins within 15
 * minutes: a secret. It names the region's own S3, which the endpoints of networks lead to, even if this host is
 * told to use another address.
 */
export async function downloadUrl(config: Location, key: string): Promise<string> {
  const { GetObjectCommand, S3Client } = await import('@aws-sdk/client-s3');
  const { getSignedUrl } = await import('@aws-sdk/s3-request-presigner');
  const { region, bucket } = config;
  const { credentials } = (await openS3(config, 1)).config;
  const signer = new S3Client({
    region,
    credentials,
    endpoint: serviceUrl('s3', region),
    // Otherwise the checksum of an empty body is in the URL.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
  });
  return await getSignedUrl(signer, new GetObjectCommand({ Bucket: bucket, Key: key }), { expiresIn: VALID_SECONDS });
}
