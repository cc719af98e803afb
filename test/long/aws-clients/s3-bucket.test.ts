import { randomUUID } from 'node:crypto';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type Bucket, openBucket } from '../../../src/object-storage/index.js';
import { accessKeyIn } from '../../../src/object-storage/s3/client.js';
import { withAws } from '../../support/aws/aws-server.js';
import { Trouble } from '../../support/aws/trouble.js';
import { bucketContract } from '../../support/object-storage/bucket-contract.js';

const FILE = '[default]\r\naws_access_key_id = delivered\r\naws_secret_access_key=of-no/use+elsewhere\r\n';

function bucketAt(endpoint: string, bucket: string, more: Partial<Parameters<typeof openBucket>[0]> = {}): Bucket {
  const location = { bucket, region: 'us-east-1', endpoint, kms_key_id: null, credentials_file: null };
  return openBucket({ ...location, credentials_id: 'backup', ...more }, 1, async () => FILE);
}

describe('a bucket of S3', () => {
  const aws = withAws();
  bucketContract('S3', async () => {
    const name = randomUUID();
    await fetch(`${aws.url}/${name}`, { method: 'PUT' });
    return bucketAt(aws.url, name);
  });
});

describe('delivered credentials of S3', () => {
  test('are read from a credentials file', () => {
    expect(accessKeyIn(FILE)).toEqual({ accessKeyId: 'delivered', secretAccessKey: 'of-no/use+elsewhere' });
  });

  test.each([
    ['only-a-secret', 0],
    [`${FILE}${FILE}`, 2],
  ])('are refused unless they have one key, without being shown', (text, count) => {
    const message = `expected one line "aws_access_key_id = …" in the credentials, found ${count}`;
    expect(() => accessKeyIn(text)).toThrow(new Error(message));
  });

  test.each([
    [{}, 'AES256'],
    [{ server_side_encryption: false }, undefined],
  ])('sign requests, which with %o ask for the encryption %s', async (more, encryption) => {
    const seen: unknown[] = [];
    const server = new Trouble('http://127.0.0.1:9', async ({ headers }) => {
      seen.push([headers['authorization'], headers['x-amz-server-side-encryption']]);
      return { status: 200, headers: { etag: '"1"' }, body: '' };
    });
    const bucket = bucketAt(await server.listen(), 'snapshots', more);
    onTestFinished(() => bucket.close().then(() => server.close()));
    await bucket.put('key', Buffer.from('1'));
    expect(seen).toEqual([[expect.stringContaining('Credential=delivered/'), encryption]]);
  });
});
