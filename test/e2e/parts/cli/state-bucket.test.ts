import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { readRequest } from '../../../../src/cli/deploy/request.js';
import { provideStateBucket } from '../../../../src/cli/deploy/state-bucket.js';
import { deployCommand, destroyCommand } from '../../../../src/cli/deploy.js';
import { downCommand } from '../../../../src/cli/down.js';
import { planCommand } from '../../../../src/cli/plan.js';
import { reviewStack } from '../../../../src/cli/review-run.js';
import { locationsOf, openEnvironment } from '../../../../src/environment/index.js';
import { checkStoreIsDurable, stateBackend } from '../../../../src/operations/deploy/store-check.js';
import { store as storeCheck } from '../../../../src/operations/health/checks/project/stack.js';
import { Deployment } from '../../../../src/provider/deployment.js';
import { stateBucketOf, storeInStateBucket } from '../../../../src/schema/index.js';
import { synthesise } from '../../../../src/terraform/synthesis.js';
import { withAws } from '../../../support/aws/aws-server.js';
import { JudgedAccount } from '../../../support/aws/judge/account.js';
import { Gate } from '../../../support/aws/judge/gate.js';
import { Trouble } from '../../../support/aws/trouble.js';
import { call } from '../../../support/cli/called.js';
import { projectWith } from '../../../support/cli/project.js';

const ACCOUNT = '123456789012';
const SECRET = 'working/keys/seal-credentials-webhook';
const CLUSTER = { quorate_cluster: { cluster: {} } };
const quiet = { note: () => undefined };

/** Each test has its own region, and so its own bucket. */
async function project(region: string, { account = ACCOUNT, resource = {}, context = {} } = {}) {
  const declared = stateBucketOf({ account, region });
  const { bucket } = declared;
  const s3 = { bucket, region, key: 'quorate/prod.tfstate', use_lockfile: true, allowed_account_ids: [account] };
  const configuration = { terraform: { backend: { s3 } }, resource: { terraform_data: { one: {} }, ...resource } };
  const dir = await projectWith(configuration, context);
  const client = new S3({ region });
  const exists = async () => (await client.listBuckets()).Buckets?.some(({ Name }) => Name === bucket);
  /** The part of a deploy before its plan. */
  const provide = async (options: object = { autoApprove: true }) => {
    const io = { cwd: dir, env: {}, interactive: false, print: quiet.note, ...quiet };
    const request = readRequest(io, 'prod', { autoApprove: false, json: false, details: false, ...options });
    const locked = { ...request, asks: false, releaseLock: async () => undefined };
    await provideStateBucket(locked, await synthesise(dir, 'prod', quiet));
  };
  return { dir, declared, bucket, s3, configuration, client, exists, provide };
}

const read = async (dir: string) =>
  Buffer.from((await openEnvironment(dir, 'prod').store.get(SECRET))?.body ?? []).toString();
const write = (dir: string) => openEnvironment(dir, 'prod').store.put(SECRET, Buffer.from('kept'));

describe('a stack with AwsState in an empty account', () => {
  const aws = withAws();
  let gate: Trouble;
  // The emulator alone ignores the condition of the bucket's policy, and would deny everything.
  beforeAll(async () => {
    const judge = new Gate(new JudgedAccount(aws.url, 'eu-west-1'), () => undefined);
    gate = new Trouble(aws.url, (question, pass) => judge.admit(question, false, () => pass(question)));
    vi.stubEnv('AWS_ENDPOINT_URL', await gate.listen());
  });
  afterAll(() => gate?.close());

  test('only a confirmed deploy creates the bucket, and a destroy leaves it', async () => {
    const { dir, bucket, configuration, client, exists, provide } = await project('eu-central-1');
    const announced = `Its first deploy creates the bucket ${bucket}`;
    const options = { securityOnly: false, fail: false, verbose: false };
    await expect(reviewStack('prod', options, { cwd: dir, ...quiet })).rejects.toMatchObject({
      code: 'QRT-NOT-DEPLOYED',
      message: expect.stringContaining(announced),
    });
    expect((await call(planCommand, dir, ['prod'])).stderr).toContain(announced);
    expect(await storeCheck.run({ project: dir, env: {}, environment: 'prod', configuration })).toEqual([
      { severity: 'ok', message: expect.stringContaining(announced) },
    ]);
    expect((await call(deployCommand, dir, ['prod'], process.env)).stderr).toContain('QRT-CONFIRM');
    await expect(provide({})).rejects.toMatchObject({ code: 'QRT-CONFIRM' });
    expect(await exists()).toBe(false);

    const deployed = await call(deployCommand, dir, ['prod', '--auto-approve'], process.env);
    expect(deployed).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(`creates the bucket ${bucket}`) });
    const state = await client.getObject({ Bucket: bucket, Key: 'quorate/prod.tfstate' });
    expect(await state.Body?.transformToString()).toContain('terraform_data');
    expect(stateBackend(join(dir, 'cdktf.out/stacks/prod')).declared).toMatchObject({ bucket });

    const destroyed = await call(destroyCommand, dir, ['prod', '--auto-approve'], process.env);
    expect(destroyed).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(`The bucket ${bucket} stays`) });
    expect(await exists()).toBe(true);
  });

  test('the credentials of another account create nothing', async () => {
    const { exists, provide } = await project('eu-west-2', { account: '210987654321' });
    await expect(provide()).rejects.toMatchObject({ code: 'QRT-AWS', message: expect.stringContaining(ACCOUNT) });
    expect(await exists()).toBe(false);
  });

  test('a deploy finishes a bucket that a crash has left, and moves the local store, which a clone then finds', async () => {
    const { dir, bucket, declared, client, provide } = await project('us-east-1', { resource: CLUSTER });
    await client.createBucket({ Bucket: bucket });
    await write(dir);
    await provide();
    expect(await client.getBucketVersioning({ Bucket: bucket })).toMatchObject({ Status: 'Enabled' });
    expect(locationsOf(dir).stores['prod']).toEqual(storeInStateBucket(declared, 'prod'));
    expect(await read(dir)).toBe('kept');
    const { Contents = [] } = await client.listObjectsV2({ Bucket: bucket });
    expect(Contents.map(({ Key }) => Key)).toContainEqual(expect.stringMatching(/^quorate\/prod\/journal\//));
    expect(Contents.map(({ Key }) => Key)).not.toContain(`quorate/prod/${SECRET}`);

    const recorded = readFileSync(join(dir, 'cdktf.json'), 'utf8');
    await provide({});
    expect(readFileSync(join(dir, 'cdktf.json'), 'utf8')).toBe(recorded);

    const clone = await project('us-east-1', { resource: CLUSTER });
    expect(await read(clone.dir)).toBe('');
    await clone.provide({});
    expect(await read(clone.dir)).toBe('kept');
    expect((await call(downCommand, clone.dir, ['prod', '--force'])).stderr).toContain(`The bucket ${bucket} stays`);
  });

  test('a project that was deployed before gets no new bucket, except from a restore', async () => {
    const lost = storeInStateBucket(stateBucketOf({ account: '210987654321', region: 'eu-west-3' }), 'prod');
    const { dir, exists } = await project('eu-west-3', { context: { quorate: { stores: { prod: lost } } } });
    const refused = await call(deployCommand, dir, ['prod', '--auto-approve'], process.env);
    expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/QRT-STORE-MISSING.*restore prod/s) });

    const staging = storeInStateBucket(stateBucketOf({ account: ACCOUNT, region: 'eu-west-3' }), 'staging');
    const other = await project('eu-west-3', { resource: CLUSTER, context: { quorate: { stores: { staging } } } });
    await expect(other.provide()).rejects.toMatchObject({ code: 'QRT-STORE-MISSING' });
    expect(await exists()).toBe(false);

    await write(other.dir);
    await other.provide({ autoApprove: true, run: { restoring: 'prod' } });
    expect(await exists()).toBe(true);
    expect(locationsOf(other.dir).stores['prod']).toMatchObject({ bucket: other.bucket });
    expect(await read(other.dir)).toBe('kept');
  });

  test('under cdktf, the plan only warns, and the first change moves the store', async ({ onTestFinished }) => {
    await (await project('eu-north-1')).provide();
    const { dir, bucket, s3 } = await project('eu-north-1', { resource: CLUSTER });
    await write(dir);
    mkdirSync(join(dir, '.terraform'));
    writeFileSync(join(dir, '.terraform/terraform.tfstate'), JSON.stringify({ backend: { type: 's3', config: s3 } }));
    vi.stubEnv('TF_DATA_DIR', join(dir, '.terraform'));
    onTestFinished(() => void vi.stubEnv('TF_DATA_DIR', undefined));

    const provider = new Deployment(dir);
    const check = () => checkStoreIsDurable(provider.environment('prod'), { elsewhere: true, known: false });
    expect(await check()).toMatchObject({ message: expect.stringContaining(`moves the store of prod to ${bucket}`) });
    expect(locationsOf(dir).stores).toEqual({});

    await provider.followState('prod');
    expect(provider.environment('prod').store.location).toContain(bucket);
    expect(await read(dir)).toBe('kept');
    expect(await check()).toBeNull();
  });
});
