import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import {
  CreateBucketCommand,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { FileSigner, WorkingStore } from '../../../src/custody/index.js';
import { openEnvironment } from '../../../src/environment/index.js';
import { takeDown } from '../../../src/operations/destroy/take-down.js';
import { moveStore } from '../../../src/operations/store/move-store.js';
import { storeBucket } from '../../../src/schema/index.js';
import { DiskStore, type EnvironmentStore, OperationLock, readLatestOperation } from '../../../src/state/index.js';
import { withAws } from '../../support/aws/aws-server.js';
import { refusal, Trouble } from '../../support/aws/trouble.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const REGION = 'eu-west-1';
const NAME = 'prod';
const DENIED = { status: 403, headers: {}, body: '<Error><Code>AccessDenied</Code></Error>' };
const PROJECT = '{\r\n\t"app": "node app.js",\r\n\t"context": { "other": [1] }\r\n}\r\n';

describe('a store that is moved', () => {
  const aws = withAws();
  let trouble: Trouble;
  let left = Number.POSITIVE_INFINITY;
  let client: S3Client;
  let count = 0;
  let projectDir: string;
  let endpoint: string;

  beforeAll(async () => {
    // The last request is carried out, but its answer is lost. Later ones are refused.
    trouble = new Trouble(aws.url, async (question, pass) => {
      left -= 1;
      const answer = left < 0 ? undefined : await pass(question);
      if (answer && left > 0) return answer;
      return question.headers['x-amz-target'] ? refusal('AccessDeniedException') : DENIED;
    });
    endpoint = await trouble.listen();
    vi.stubEnv('AWS_ENDPOINT_URL', endpoint);
    client = new S3Client({ region: REGION, endpoint: aws.url, forcePathStyle: true });
    const CreateBucketConfiguration = { LocationConstraint: REGION } as const;
    await client.send(new CreateBucketCommand({ Bucket: 'acme', CreateBucketConfiguration }));
    const VersioningConfiguration = { Status: 'Enabled' } as const;
    await client.send(new PutBucketVersioningCommand({ Bucket: 'acme', VersioningConfiguration }));
  }, 300_000);
  afterAll(async () => {
    client.destroy();
    await trouble.close();
  });
  beforeEach(async () => {
    count += 1;
    left = Number.POSITIVE_INFINITY;
    projectDir = await temporaryDir();
    writeFileSync(path.join(projectDir, 'cdktf.json'), PROJECT);
  });

  const location = (more: object = {}) =>
    storeBucket.parse({
      bucket: 'acme',
      region: REGION,
      endpoint,
      prefix: `env-${count}/`,
      secrets_prefix: `env-${count}/`,
      ...more,
    });
  const move = (to?: ReturnType<typeof location>) =>
    moveStore({ projectDir, name: NAME, to, signal: new AbortController().signal, progress: () => undefined });
  const dir = () => new DiskStore(path.join(projectDir, '.quorate', NAME));

  /** Fills a store with a few documents of an environment, and returns the authorities of its clients. */
  async function fill(store: EnvironmentStore): Promise<readonly string[]> {
    const signer = new FileSigner(new WorkingStore(store), NAME);
    await signer.prepare();
    for (const key of [
      'custody/sealed/vault/entry',
      'cluster/facts',
      'journal/00000000/000001',
      'site',
      'machines/a-12345678',
    ])
      await store.put(key, Buffer.from(JSON.stringify({ key })));
    await (await OperationLock.acquire(store, { operation: 'deploy-1' })).release();
    return (await signer.authorities()).client;
  }
  const authorities = async () => (await openEnvironment(projectDir, NAME).signer.authorities()).client;
  const versions = async (Prefix: string) =>
    ((await client.send(new ListObjectVersionsCommand({ Bucket: 'acme', Prefix }))).Versions ?? []).map(
      ({ Key }) => Key,
    );

  test('is complete where cdktf.json says, with keys in Secrets Manager and the count of its lock', async () => {
    const signed = await fill(dir());
    // A machine on this computer is no part of the store.
    await dir().put('machines/b-12345678/config/state', Buffer.from('stays'));
    expect(await move(location())).toMatchObject({ changed: true, to: expect.stringContaining('s3://acme/') });
    expect(await authorities()).toEqual(signed);
    const { store } = openEnvironment(projectDir, NAME);
    expect(Buffer.from((await store.get('machines/a-12345678'))?.body ?? []).toString()).toContain('a-12345678');
    expect((await store.list('')).filter((key) => key.startsWith('working/'))).toEqual(['working/authorities']);
    expect((await OperationLock.acquire(store, { operation: 'deploy-2' })).token).toBeGreaterThan(1);
    expect((await readLatestOperation(store)).at(-1)?.entry).toMatchObject({ kind: 'store-move', state: 'done' });
    expect(await versions(`env-${count}/working/`)).toEqual([]);
    const text = readFileSync(path.join(projectDir, 'cdktf.json'), 'utf8');
    expect(text).toMatch(/^{\r\n\t"app": "node app.js",\r\n/);
    expect(JSON.parse(text).context.other).toEqual([1]);
    const rest = await dir().list('');
    expect(rest).toContain('machines/b-12345678/config/state');
    expect(rest.filter((key) => /custody|journal|cluster|site/.test(key))).toEqual([]);
    expect(await move()).toMatchObject({ changed: false });
  });

  test('can be interrupted at every request: nothing is lost, and there are never two valid stores', async () => {
    const signed = await fill(dir());
    let ended = false;
    for (let requests = 1; !ended; requests += 1) {
      left = requests;
      ended = await move(location()).then(
        () => true,
        () => false,
      );
      left = Number.POSITIVE_INFINITY;
      const isNamed = readFileSync(path.join(projectDir, 'cdktf.json'), 'utf8').includes('acme');
      const old = new FileSigner(new WorkingStore(dir()), NAME);
      const oldCounts = await old.authorities().then(
        () => true,
        () => false,
      );
      expect(isNamed && oldCounts).toBe(false);
      if (isNamed || oldCounts) expect(await authorities()).toEqual(signed);
      else expect(() => openEnvironment(projectDir, NAME)).toThrow(/moved away/);
      // Not even an earlier release creates new authorities there.
      if (!oldCounts) await expect(old.prepare()).rejects.toMatchObject({ code: 'QRT-STORE-MOVED' });
      expect(requests).toBeLessThan(300);
    }
    const { store } = openEnvironment(projectDir, NAME);
    for (const key of ['custody/sealed/vault/entry', 'cluster/facts', 'journal/00000000/000001', 'site'])
      expect(Buffer.from((await store.get(key))?.body ?? []).toString()).toContain(key);
    expect((await dir().list('')).filter((key) => !key.startsWith('working/'))).toEqual([]);
  }, 600_000);

  test('leaves no key in a bucket whose secrets go to Secrets Manager, not even in an old version', async () => {
    const plain = location({ secrets_prefix: null });
    const stores = { [NAME]: plain };
    writeFileSync(path.join(projectDir, 'cdktf.json'), JSON.stringify({ context: { quorate: { stores } } }));
    const signed = await fill(openEnvironment(projectDir, NAME).store);
    const checkout = await temporaryDir();
    writeFileSync(path.join(checkout, 'cdktf.json'), readFileSync(path.join(projectDir, 'cdktf.json')));
    await move(location());
    expect(await authorities()).toEqual(signed);
    expect(new Set(await versions(`env-${count}/working/`))).toEqual(
      new Set(['authorities', 'distant-authorities', 'moved'].map((key) => `env-${count}/working/${key}`)),
    );
    expect(await versions(`env-${count}/custody/`)).toEqual([]);
    // A checkout that still has the old cdktf.json.
    const late = openEnvironment(checkout, NAME);
    await expect(late.signer.prepare()).rejects.toMatchObject({ code: 'QRT-STORE-MOVED' });
  });

  test('is deleted with its environment, in Secrets Manager too, and in all versions', async () => {
    await fill(dir());
    await move(location());
    const environment = openEnvironment(projectDir, NAME);
    await environment.store.delete('site');
    await takeDown(environment, true);
    expect(await environment.store.list('')).toEqual([]);
    expect(await environment.store.get('working/authorities')).toBeUndefined();
    expect(await versions(`env-${count}/`)).toEqual([]);
  });

  test('is not moved over another store, nor while an operation runs', async () => {
    await fill(dir());
    const lock = await OperationLock.acquire(dir(), { operation: 'deploy-3' });
    await expect(move(location())).rejects.toMatchObject({ code: 'QRT-LOCKED' });
    await lock.release();
    await move(location());
    projectDir = await temporaryDir();
    await fill(dir());
    await expect(move(location())).rejects.toMatchObject({ code: 'QRT-STORE-TAKEN' });
    expect(existsSync(path.join(projectDir, 'cdktf.json'))).toBe(false);
    await expect(move()).rejects.toMatchObject({ code: 'QRT-STORE-PLACE' });
  });
});
