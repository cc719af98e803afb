import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  CreateBucketCommand,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { WorkingStore } from '../../../../src/custody/index.js';
import { storeBucket } from '../../../../src/schema/index.js';
import { BucketStore, StoreConflict } from '../../../../src/state/index.js';
import { startAws } from '../../../support/aws/aws-server.js';
import { Trouble } from '../../../support/aws/trouble.js';
import { s3Error } from '../../../support/object-storage/s3-dialects.js';
import { storeContract } from '../../../support/state/store-contract.js';

const root = mkdtempSync(path.join(tmpdir(), 's3-store-'));
const credentials = path.join(root, 'credentials');
writeFileSync(credentials, '[default]\naws_access_key_id = tests\naws_secret_access_key = of-no-use-elsewhere\n');
let server: Awaited<ReturnType<typeof startAws>>;
let count = 0;
const LOCATION = { bucket: 'environments', region: 'eu-west-1' };
const CreateBucketConfiguration = { LocationConstraint: 'eu-west-1' } as const;
const connect = () =>
  new S3Client({
    region: 'eu-west-1',
    endpoint: server.url,
    forcePathStyle: true,
    credentials: { accessKeyId: 'tests', secretAccessKey: 'of-no-use-elsewhere' },
  });

/** An empty store in a directory of its own. */
const open = async (endpoint = server.url) => {
  count += 1;
  const location = { ...LOCATION, prefix: `env-${count}/`, endpoint };
  return new BucketStore(storeBucket.parse({ ...location, credentials_file: credentials }));
};

describe('an environment’s store in a bucket', () => {
  beforeAll(async () => {
    server = await startAws();
    const client = connect();
    await client.send(new CreateBucketCommand({ Bucket: 'environments', CreateBucketConfiguration }));
    client.destroy();
  }, 300_000);
  afterAll(async () => {
    await server.stop();
    rmSync(root, { recursive: true, force: true });
  }, 60_000);

  storeContract('S3', () => open());

  describe('with versions', () => {
    const body = Buffer.from('a key that must not outlive its use');
    const Bucket = 'versioned';
    let client: S3Client;
    const openThere = (prefix: string, endpoint = server.url) =>
      new BucketStore(
        storeBucket.parse({ ...LOCATION, bucket: Bucket, prefix, endpoint, credentials_file: credentials }),
      );
    const kept = async (Prefix: string) => {
      const { Versions = [], DeleteMarkers = [] } = await client.send(
        new ListObjectVersionsCommand({ Bucket, Prefix }),
      );
      return [...Versions, ...DeleteMarkers].map(({ Key }) => Key);
    };

    beforeAll(async () => {
      client = connect();
      await client.send(new CreateBucketCommand({ Bucket, CreateBucketConfiguration }));
      const VersioningConfiguration = { Status: 'Enabled' } as const;
      await client.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration }));
    });
    afterAll(() => client.destroy());

    test('keeps earlier versions of what was deleted, and none of what was erased', async () => {
      const store = openThere('a/');
      for (const key of ['working/ssh/operator', 'working/ssh/operator', 'working/ssh/operator-next', 'lock'])
        await store.put(key, body);
      await store.delete('working/ssh/operator');
      expect(await kept('a/working/ssh/operator')).toHaveLength(4);
      await store.erase('working/ssh/operator');
      expect(await kept('a/working/')).toEqual(['a/working/ssh/operator-next']);
      await store.delete('working/ssh/operator-next');
      await store.erase('');
      expect(await kept('a/')).toEqual([]);
    });

    test('reports versions that may not be deleted; the present value is deleted all the same', async () => {
      const denied = { status: 403, headers: {}, body: '<Error><Code>AccessDenied</Code></Error>' };
      const trouble = new Trouble(server.url, async (question, pass) =>
        /[?&]version/.test(question.path) ? denied : await pass(question),
      );
      const store = openThere('b/', await trouble.listen());
      await store.put('working/key', body);
      const left = { code: 'QRT-STORE-VERSIONS', fix: expect.stringContaining('s3:DeleteObjectVersion') };
      await expect(store.erase('working/key')).rejects.toMatchObject(left);
      expect(await store.get('working/key')).toBeUndefined();
      const working = new WorkingStore(store);
      await working.check();
      await expect(working.check({ erases: true })).rejects.toMatchObject({ code: 'QRT-WORKING-STORE' });
      await expect(working.delete('key')).rejects.toMatchObject({ code: 'QRT-STORE-VERSIONS' });
      await trouble.close();
    });
  });

  describe('when the storage fails', () => {
    const body = Buffer.from('x');

    test('reports that it cannot be used, and no conflict with another writer', async () => {
      const trouble = new Trouble(server.url);
      const store = await open(await trouble.listen());
      trouble.mode = s3Error(500, 'InternalError');
      const failure = await store.put('lock', body, { absent: true }).catch((error: unknown) => error);
      expect(failure).toMatchObject({ code: 'QRT-STORE' });
      expect(failure).not.toBeInstanceOf(StoreConflict);
      await expect(store.get('lock')).rejects.toMatchObject({ code: 'QRT-STORE' });
      await trouble.close();
    });

    test('sends a put once: a second one would find the value of the first and report a conflict', async () => {
      const trouble = new Trouble(server.url);
      const store = await open(await trouble.listen());
      trouble.mode = s3Error(500, 'InternalError');
      await expect(store.put('lock', body, { absent: true })).rejects.toMatchObject({ code: 'QRT-STORE' });
      expect(trouble.requests).toBe(1);
      await trouble.close();
    });

    test('repeats a read once before it gives up', async () => {
      const trouble = new Trouble(server.url);
      const store = await open(await trouble.listen());
      trouble.mode = s3Error(500, 'InternalError');
      await expect(store.list('')).rejects.toMatchObject({ code: 'QRT-STORE' });
      expect(trouble.requests).toBe(2);
      await trouble.close();
    });

    test('is named in its errors, without a secret', async () => {
      const store = await open('http://127.0.0.1:9');
      const failure = await store.get('working/key').catch((error: unknown) => String(error));
      expect(failure).toContain('s3://environments/');
      expect(failure).not.toContain('of-no-use-elsewhere');
    });
  });
});
