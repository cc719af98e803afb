import { randomUUID } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Environment, openEnvironment } from '../../../../src/environment/index.js';
import { copiesOf } from '../../../../src/environment/snapshot-copies.js';
import { openBucket, probeProtection } from '../../../../src/object-storage/index.js';
import { assertBucketVerified, verifyBucket } from '../../../../src/operations/deploy/bucket-protection.js';
import { policyFor } from '../../../../src/operations/deploy/bucket-settings.js';
import { probeBucket } from '../../../../src/operations/set-up/probe-bucket.js';
import { DEFAULT_RETENTION, type SnapshotStorage } from '../../../../src/schema/index.js';
import { ObjectCopies } from '../../../../src/snapshots/index.js';
import { withAws } from '../../../support/aws/aws-server.js';
import type { Known } from '../../../support/aws/judge/calls/asked.js';
import { storageCalls } from '../../../support/aws/judge/calls/rest.js';
import { readPolicy } from '../../../support/aws/judge/document.js';
import { judge } from '../../../support/aws/judge/judge.js';
import { SLOW_DOWN, Trouble } from '../../../support/aws/trouble.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { administratorOf, createBackupBucket, LOCKED, probeOf } from '../../../support/object-storage/backup-bucket.js';
import { kept } from '../../../support/snapshots/kept.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const aws = withAws();
const CREDENTIALS = '[default]\naws_access_key_id = node\naws_secret_access_key = of-no-use-elsewhere\n';
const DENIED = { ...SLOW_DOWN, status: 403, body: '<Error><Code>AccessDenied</Code></Error>' };

type Statement = ReturnType<typeof policyFor>['Statement'][number];
type Edit = (statements: readonly Statement[]) => readonly Statement[];

/** A bucket with the printed settings, behind a proxy that judges requests by the printed policy, as IAM does. */
async function guarded(edit: Edit = (all) => all, protection = {}) {
  const Bucket = randomUUID();
  await createBackupBucket(aws.url, Bucket, protection);
  const { Version, Statement } = policyFor(probeOf(null, Bucket));
  const identity = [readPolicy(JSON.stringify({ Version, Statement: edit(Statement) }))];
  const [caller, known] = [{ arn: 'arn:aws:iam::1:user/node', role: null }, { keyOf: async () => undefined }];
  const proxy = new Trouble(aws.url, async (question, pass) => {
    const calls = await storageCalls(question, { region: 'us-east-1', account: '1' }, known as unknown as Known);
    if (!calls.every((call) => judge(caller, call, { identity }).allowed)) return DENIED;
    return question.path.includes('?policy') ? { ...DENIED, status: 400 } : await pass(question);
  });
  onTestFinished(() => proxy.close());
  return { Bucket, proxy, request: probeOf(await proxy.listen(), Bucket) };
}

const allowing =
  (action: string): Edit =>
  (all) => [
    ...all.filter(({ Effect }) => Effect === 'Allow'),
    { Sid: 'More', Effect: 'Allow', Action: [`s3:${action}`], Resource: '*' },
  ];
const without =
  (action: string): Edit =>
  (all) =>
    all
      .map((one) => ({ ...one, Action: one.Action.filter((name) => name !== `s3:${action}`) }))
      .filter(({ Action }) => Action.length > 0);

describe('the probe of a bucket', () => {
  test.each<[string, Edit, string[]]>([
    ['the printed policy', (all) => all, []],
    ['no permission to delete', without('DeleteObject'), []],
    ['DeleteObjectVersion', allowing('DeleteObjectVersion'), ['versions-deletable']],
    ['PutBucketVersioning', allowing('PutBucketVersioning'), ['settings-changeable']],
    ['PutLifecycleConfiguration', allowing('PutLifecycleConfiguration'), ['settings-changeable']],
    ['PutBucketPolicy', allowing('PutBucketPolicy'), ['settings-changeable']],
    ['no ListBucketVersions', without('ListBucketVersions'), ['versions-unreadable']],
    ['no GetObjectVersion', without('GetObjectVersion'), ['versions-unreadable']],
    ['no GetLifecycleConfiguration', without('GetLifecycleConfiguration'), ['rules-unreadable']],
  ])('with %s', async (_, edit, faults) => {
    expect(await probeProtection((await guarded(edit)).request)).toEqual({ faults });
  });

  test.each([
    ['COMPLIANCE', 28, []],
    ['COMPLIANCE', 27, ['versions-deletable']],
    ['GOVERNANCE', 28, ['versions-deletable']],
  ])("with an administrator's key, and Object Lock in %s mode for %i days", async (Mode, Days, faults) => {
    const { request } = await guarded(allowing('*'), { lock: { Mode, Days } });
    expect(await probeProtection(request)).toEqual({ faults });
  });

  test("finds MinIO's forced deletion, which no policy prevents", async () => {
    const { Bucket, request } = await guarded();
    const administrator = openBucket(probeOf(aws.url, Bucket).storage, 1);
    const minio = new Trouble(request.storage.endpoint ?? '', async (question, pass) => {
      if (question.headers['x-minio-force-delete']) await administrator.deleteVersions('', () => true);
      return await pass(question);
    });
    onTestFinished(async () => void (await Promise.all([minio.close(), administrator.close()])));
    expect(await probeProtection(probeOf(await minio.listen(), Bucket))).toEqual({ faults: ['force-deletable'] });
  });

  test('keeps init from accepting a bucket without versioning, and leaves nothing in it', async () => {
    const [s3, Bucket] = [administratorOf(aws.url), randomUUID()];
    onTestFinished(() => s3.destroy());
    await s3.createBucket({ Bucket });
    const location = { bucket: Bucket, region: 'us-east-1', prefix: '', endpoint: aws.url };
    const refused = { code: 'QRT-BUCKET-UNPROTECTED', fix: expect.stringContaining('put-bucket-versioning') };
    await expect(probeBucket(location, CREDENTIALS)).rejects.toMatchObject(refused);
    expect((await s3.listObjectsV2({ Bucket })).KeyCount).toBe(0);
    await createBackupBucket(aws.url, `${Bucket}-2`, LOCKED);
    expect(await probeBucket({ ...location, bucket: `${Bucket}-2` }, CREDENTIALS)).toBe(true);
  });
});

test("a copy is read as it was written after the nodes' key has overwritten and deleted it, and the audit log stays", async () => {
  const { storage } = (await guarded()).request;
  const node = openBucket(storage, 1);
  const copies = copiesOf(openEnvironment(await temporaryDir(), 'prod'), storage, 'cluster');
  onTestFinished(async () => void (await Promise.all([node.close(), copies.close()])));
  const copy = { id: '20270101T000000Z-7', kind: 'scheduled', taken: '2027-01-01T00:00:00Z' } as const;
  for (const key of ['snap', 'json'].map((end) => `cluster/scheduled/${copy.id}.${end}`)) {
    await node.put(key, Buffer.from('genuine'), { absent: true });
    await node.put(key, Buffer.from('forged'));
    await node.delete(key);
  }
  await node.put('audit/one', Buffer.from('genuine'), { absent: true });
  const attempts = [
    () => node.deleteVersions('', () => true),
    () => node.put('audit/one', Buffer.from('forged')),
    () => node.delete('audit/one'),
  ];
  for (const attempt of attempts) expect(await attempt().catch((error) => node.refusalOf(error))).toBe('denied');

  expect(await node.list('')).toEqual(['audit/one']);
  expect(await copies.list()).toMatchObject([copy]);
  expect(await text(await copies.archive(copy))).toBe('genuine');
});

describe('a deploy', () => {
  const declared = (storage: SnapshotStorage) =>
    spec(THREE, { snapshots: { every: 3600, keep: DEFAULT_RETENTION, storage } });
  const ids = Object.values(spec(THREE).members).map(({ machine_id }) => ({ id: machine_id }));
  const withAgents = (probeBucket: unknown) =>
    ({
      name: 'prod',
      platformClient: async () => ({ machines: async () => ids }),
      agent: async () => ({ probeBucket }),
    }) as unknown as Environment;
  const verify = (storage: SnapshotStorage, deployed: SnapshotStorage | null) =>
    verifyBucket(withAgents(probeProtection), declared(storage), deployed && declared(deployed), () => undefined);

  test('is refused for an unprotected bucket that it has used before, but a repair is not', async () => {
    const { storage } = (await guarded(allowing('*'))).request;
    await expect(verify(storage, storage)).rejects.toMatchObject({ code: 'QRT-BUCKET-UNPROTECTED' });
    vi.stubEnv('QUORATE_REPAIR_ONLY', '1');
    onTestFinished(() => void vi.stubEnv('QUORATE_REPAIR_ONLY', undefined));
    expect(await verify(storage, storage)).toBe(true);
  });

  test('continues during an outage of the bucket, unless the bucket is new', async () => {
    const { proxy, request } = await guarded();
    proxy.mode = SLOW_DOWN;
    expect(await verify(request.storage, request.storage)).toBe(true);
    await expect(verify(request.storage, null)).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-STORAGE' });
  });

  test('has to ask again while all agents are of an earlier version', async () => {
    const wanted = declared(probeOf(aws.url, 'acme').storage);
    expect(
      await verifyBucket(
        withAgents(async () => null),
        wanted,
        wanted,
        () => undefined,
      ),
    ).toBe(false);
  });

  test('fails if no node has verified the bucket in the end', async () => {
    const wanted = declared((await guarded()).request.storage);
    const conclude = (probe: unknown) => assertBucketVerified(withAgents(probe), wanted, wanted, () => undefined);
    await conclude(probeProtection);
    await expect(conclude(() => Promise.reject(new Error('no answer')))).rejects.toMatchObject({
      code: 'QRT-SNAPSHOT-STORAGE',
      message: expect.stringContaining('no node could verify'),
    });
  });

  test("probes the bucket of a stack on AWS once nodes use it with a user's key", async () => {
    const location = { bucket: 'quorate-prod-snapshots-123456789012', endpoint: null, prefix: '', kms_key_id: 'key' };
    const own = { ...probeOf(aws.url, 'acme').storage, ...location, credentials_file: null };
    const asked = async (storage: SnapshotStorage) => {
      const probe = vi.fn(async () => ({ faults: [] }));
      await verifyBucket(withAgents(probe), declared(storage), null, () => undefined);
      return probe.mock.calls.length;
    };
    expect([await asked(own), await asked({ ...own, credentials_file: '/etc/key' })]).toEqual([0, 1]);
  });
});

test('a bucket with a default retention takes the copy of a snapshot', async () => {
  const Bucket = randomUUID();
  await createBackupBucket(aws.url, Bucket, LOCKED);
  const { manifest, file } = await kept();
  const copies = new ObjectCopies(probeOf(aws.url, Bucket).storage, manifest.cluster_id);
  onTestFinished(() => copies.close());
  await copies.put(manifest, file);
  expect(await copies.manifest(manifest)).toEqual(manifest);
});
