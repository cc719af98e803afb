import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CreateBucketCommand,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { describe, expect, it, vi } from 'vitest';
import { BakeBucket, bakeBucketFor } from '../../../src/platforms/aws/image/bake-bucket.js';
import { type BakeLocation, storeBucket } from '../../../src/schema/index.js';
import { withAws } from '../../support/aws/aws-server.js';
import { sha256 } from '../../support/image/assets.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const STORE = storeBucket.parse({ bucket: 'acme-quorate', prefix: 'prod/', region: 'eu-west-1' });
const DAY_MS = 24 * 3_600_000;

describe('the bucket by which a builder gets large files', () => {
  const config: BakeLocation = {
    region: 'eu-west-1',
    copies: [],
    subnet_id: null,
    security_group_ids: [],
    instance_type: 'm6i.large',
    public_address: false,
    instance_connect: { id: 'eice-1', dns_name: 'eice-1.example' },
    tags: {},
  };

  it('is that of the environment’s store, if the builder is behind an Instance Connect endpoint of its region', () => {
    expect(bakeBucketFor(config, STORE)?.location).toBe('s3://acme-quorate/prod/bakes/');
    expect(bakeBucketFor({ ...config, instance_connect: null }, STORE)).toBeUndefined();
    expect(bakeBucketFor({ ...config, region: 'eu-central-1' }, STORE)).toBeUndefined();
    expect(bakeBucketFor(config, { ...STORE, endpoint: 'https://minio.example' })).toBeUndefined();
    expect(bakeBucketFor(config, undefined)).toBeUndefined();
  });
});

describe('a file in that bucket', () => {
  const server = withAws();

  it('can be downloaded without credentials, and is deleted with all versions; leftovers are after a day', async () => {
    vi.stubEnv('AWS_ENDPOINT_URL', server.url);
    const client = new S3Client({ region: 'eu-west-1', forcePathStyle: true });
    const Bucket = STORE.bucket;
    const CreateBucketConfiguration = { LocationConstraint: 'eu-west-1' } as const;
    await client.send(new CreateBucketCommand({ Bucket, CreateBucketConfiguration }));
    await client.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
    const versions = async () => {
      const { Versions = [], DeleteMarkers = [] } = await client.send(new ListObjectVersionsCommand({ Bucket }));
      return [...Versions, ...DeleteMarkers].map(({ Key = '' }) => Key);
    };
    const from = join(await temporaryDir(), 'engine');
    writeFileSync(from, 'the engine');
    const file = { from, sha256: sha256('the engine') };

    // Killed bakes: one two days ago, one an hour ago.
    const { signal } = new AbortController();
    for (const age of [2 * DAY_MS, DAY_MS / 24])
      await new BakeBucket(STORE, () => Date.now() - age).upload(file, signal);
    const [, recent] = (await versions()).sort();
    const bucket = new BakeBucket(STORE);
    await bucket.upload(file, signal);
    const url = new URL(await bucket.urlOf(file.sha256));
    expect(url.host).toBe('acme-quorate.s3.eu-west-1.amazonaws.com');
    expect(url.searchParams.get('X-Amz-Expires')).toBe('900');
    const found = await fetch(`${server.url}/${Bucket}${url.pathname}${url.search}`);
    expect(await found.text()).toBe('the engine');
    const other = join(await temporaryDir(), 'node');
    writeFileSync(other, 'Node');
    await bucket.upload({ from: other, sha256: sha256('Node') }, signal);
    expect(await versions()).toHaveLength(4);

    await bucket.clear();
    expect(await versions()).toEqual([recent]);
  });
});
