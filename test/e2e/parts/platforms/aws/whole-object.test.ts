import { CreateKeyCommand, DisableKeyCommand, KMSClient } from '@aws-sdk/client-kms';
import { CreateBucketCommand, S3Client } from '@aws-sdk/client-s3';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { isWhole } from '../../../../../src/platforms/aws/account.js';
import { withAws } from '../../../../support/aws/aws-server.js';

const region = 'eu-west-1';
const server = withAws();
beforeEach(() => void vi.stubEnv('AWS_ENDPOINT_URL', server.url));
afterEach(() => void vi.stubEnv('AWS_ENDPOINT_URL', undefined));

test('a bucket is whole when it is there', async () => {
  const CreateBucketConfiguration = { LocationConstraint: region } as const;
  const client = new S3Client({ region, endpoint: server.url, forcePathStyle: true });
  await client.send(new CreateBucketCommand({ Bucket: 'here', CreateBucketConfiguration }));
  expect(await isWhole({ type: 'aws_s3_bucket', id: 'here', region })).toBe(true);
  expect(await isWhole({ type: 'aws_s3_bucket', id: 'not-here', region })).toBe(false);
});

test('a key is whole while it is enabled, and nothing is known of other objects', async () => {
  const client = new KMSClient({ region, endpoint: server.url });
  const { KeyMetadata: { KeyId: id = '' } = {} } = await client.send(new CreateKeyCommand({}));
  expect(await isWhole({ type: 'aws_kms_key', id, region })).toBe(true);
  await client.send(new DisableKeyCommand({ KeyId: id }));
  expect(await isWhole({ type: 'aws_kms_key', id, region })).toBe(false);
  expect(await isWhole({ type: 'aws_vpc', id, region })).toBe(false);
});
