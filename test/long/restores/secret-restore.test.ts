import { createHash, randomBytes } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Lab } from '../../support/labs/lab.js';
import { LabAccess, MOUNT } from '../../support/labs/lab-access.js';
import { ENGINES, labOf } from '../../support/labs/openbao.js';
import { oneEngine } from '../../support/soak.js';

const MANY = 1_000;

describe.each(ENGINES)('secrets of %s from a snapshot', (engine) => {
  let lab: Lab;
  let access: LabAccess;
  const admin = async () => await access.admin(await access.balancer());
  const kv = async () => (await admin()).kv2(MOUNT);
  const secret = async (...args: string[]) => {
    const [command = '', ...rest] = args;
    return await lab.quorate(['secret', command, lab.environment, ...rest]);
  };
  const json = async (...args: string[]) => {
    const done = await secret(...args, '--json');
    expect(done.exitCode, done.text).toBe(0);
    return JSON.parse(done.stdout);
  };

  beforeAll(async () => {
    lab = Lab.create({ label: 'secret', ...labOf(engine), variables: { QUORATE_LAB_NODES: '1' } });
    access = new LabAccess(lab);
    await lab.deploy();
    await access.prepareMount(await access.balancer());
    const [client, store] = [await admin(), await kv()];
    await store.put('app/db', { user: 'app', password: 'first-canary' });
    await store.put('app/db', { user: 'app', password: 'second-canary' });
    await store.putMetadata('app/db', { custom_metadata: { owner: 'payments' }, max_versions: 7 });
    await store.put('app/queue', { key: 'queue-canary' });
    for (let at = 0; at < MANY; at += 20) {
      await Promise.all(Array.from({ length: 20 }, (_, i) => store.put(`many/${at + i}`, { value: `${at + i}` })));
    }
    await client.mounts.enable('old', { type: 'kv', options: { version: '1' } });
    await client.write('old/one', { value: 'v1-canary' });
    await client.policies.put('reader', 'path "kv/*" { capabilities = ["read"] }');
    expect((await lab.quorate(['snapshot', 'take', lab.environment])).exitCode).toBe(0);
  });
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('a deleted secret is restored with its versions and settings, and nothing else changes', async () => {
    const store = await kv();
    await store.remove('app/db');
    await store.put('app/queue', { key: 'rotated since' });
    await store.put('app/later', { key: 'new' });
    expect((await json('diff', `${MOUNT}/app/`)).secrets).toEqual([
      { path: `${MOUNT}/app/db`, state: 'missing', keys: ['password', 'user'] },
      { path: `${MOUNT}/app/later`, state: 'added', keys: ['key'] },
      { path: `${MOUNT}/app/queue`, state: 'changed', keys: ['key'] },
    ]);
    expect((await json('restore', `${MOUNT}/app/db`)).restored).toEqual([`${MOUNT}/app/db`]);
    expect(await store.get('app/db')).toEqual({ data: { user: 'app', password: 'second-canary' }, version: 2 });
    expect((await store.get('app/db', { version: 1 }))?.data['password']).toBe('first-canary');
    expect(await store.metadata('app/db')).toMatchObject({ custom_metadata: { owner: 'payments' }, max_versions: 7 });
    expect((await store.get('app/queue'))?.data).toEqual({ key: 'rotated since' });
  });

  test('a secret that exists with other content is kept, unless --overwrite is given', async () => {
    expect(await secret('restore', `${MOUNT}/app/`)).toMatchObject({
      exitCode: 1,
      text: expect.stringContaining('QRT-SECRET-EXISTS'),
    });
    expect((await (await kv()).get('app/queue'))?.data).toEqual({ key: 'rotated since' });
    expect((await json('restore', `${MOUNT}/app/`, '--overwrite')).restored).toEqual([`${MOUNT}/app/queue`]);
    const store = await kv();
    expect(await store.get('app/queue')).toEqual({ data: { key: 'queue-canary' }, version: 3 });
    expect((await store.get('app/later'))?.data).toEqual({ key: 'new' });
  });

  test(`a tree of ${MANY} secrets is restored`, async () => {
    const store = await kv();
    for (let at = 0; at < MANY; at += 20) {
      await Promise.all(Array.from({ length: 20 }, (_, i) => store.remove(`many/${at + i}`)));
    }
    expect(await store.list('many')).toEqual([]);
    const began = performance.now();
    expect((await json('restore', `${MOUNT}/many/`)).restored).toHaveLength(MANY);
    console.info(`${MANY} secrets restored in ${Math.round(performance.now() - began)} ms`);
    expect(await store.list('many')).toHaveLength(MANY);
    expect((await store.get('many/7'))?.data).toEqual({ value: '7' });
  });

  test('version 1 secrets and policies are restored, too', async () => {
    const client = await admin();
    await client.remove('old/one');
    await client.policies.remove('reader');
    await json('restore', 'old/one');
    await json('restore', 'sys/policies/acl/reader');
    expect(await client.read('old/one')).toEqual({ value: 'v1-canary' });
    expect(await client.policies.get('reader')).toContain('path "kv/*"');
  });

  test('an engine and an auth method that were disabled are there again, and what no snapshot has is named', async () => {
    const client = await admin();
    await client.auth.enable('userpass', { type: 'userpass' });
    await client.write('auth/userpass/users/alice', { password: 'one that is forgotten', token_policies: 'reader' });
    expect((await lab.quorate(['snapshot', 'take', lab.environment])).exitCode).toBe(0);
    await client.mounts.disable('old');
    await client.auth.disable('userpass');
    expect((await json('diff', 'old/')).secrets).toEqual([{ path: 'old/one', state: 'missing', keys: ['value'] }]);
    expect(await json('restore', 'old/')).toMatchObject({
      enabled: 'old/',
      restored: ['old/one'],
      refused: [],
      lost: null,
    });
    expect(await client.read('old/one')).toEqual({ value: 'v1-canary' });
    const method = await json('restore', 'auth/userpass/');
    expect(method).toMatchObject({ enabled: 'auth/userpass/', restored: ['auth/userpass/users/alice'] });
    expect(method.lost).toContain('passwords');
    expect((await client.read('auth/userpass/users/alice'))?.['token_policies']).toEqual(['reader']);
  });

  test('a token has no more access than it has in the cluster', async () => {
    const client = await admin();
    const made = await client.write('auth/token/create', { policies: ['reader'], ttl: '1h' });
    const variables = { VAULT_TOKEN: String(made.auth?.['client_token']) };
    const run = (...args: string[]) => lab.quorate(['secret', ...args], { variables });
    const refused = { exitCode: 1, text: expect.stringContaining('QRT-SECRET-ACCESS') };
    expect(await run('diff', lab.environment, `${MOUNT}/app/db`)).toMatchObject(refused);
    expect(await run('restore', lab.environment, `${MOUNT}/app/db`)).toMatchObject(refused);
  });

  test('an unknown path is refused, and neither the copy nor any value stays on disk', async () => {
    const unknown = await secret('diff', `${MOUNT}/app`);
    expect(unknown).toMatchObject({ exitCode: 1, text: expect.stringContaining('QRT-SECRET-UNKNOWN') });
    expect(unknown.text).toContain(`Write ${MOUNT}/app/`);
    expect(existsSync(path.join(lab.store, 'drill'))).toBe(false);
    const planted = path.join(lab.store, 'planted');
    writeFileSync(planted, 'queue-canary');
    const found = await lab.run('grep', ['-rlE', 'first-canary|second-canary|queue-canary', lab.store]);
    expect(found.stdout).toBe(planted);
  });
});

/** 100 MB in all. */
const LARGE = { secrets: 10_000, bytes: 7_500 };

describe.each(oneEngine('openbao'))('one secret of a large store of %s', (engine) => {
  const lab = Lab.create({ label: 'large-secret', ...labOf(engine), variables: { QUORATE_LAB_NODES: '1' } });
  const access = new LabAccess(lab);
  afterAll(async () => {
    await access.close();
    await lab.remove();
  });

  test('is restored, and every other secret stays as it is', async ({ annotate }) => {
    await lab.deploy();
    await access.prepareMount(await access.balancer());
    const store = (await access.admin(await access.balancer())).kv2(MOUNT);
    const numbers = Array.from({ length: LARGE.secrets }, (_, index) => index);
    const each = async (work: (number: number) => Promise<void>) => {
      const left = numbers.values();
      const worker = async () => {
        for (const number of left) await work(number);
      };
      await Promise.all(Array.from({ length: 16 }, worker));
    };
    const sums = async () => {
      const found = new Map<number, string>();
      await each(async (number) => {
        const secret = await store.get(`large/${number}`);
        found.set(number, createHash('sha256').update(JSON.stringify(secret)).digest('hex'));
      });
      return found;
    };
    await each(async (number) => {
      await store.put(`large/${number}`, { value: randomBytes(LARGE.bytes).toString('base64') });
    });
    const before = await sums();
    expect((await lab.quorate(['snapshot', 'take', lab.environment])).exitCode).toBe(0);
    await store.remove('large/4711');
    const began = performance.now();
    const restored = await lab.quorate(['secret', 'restore', lab.environment, `${MOUNT}/large/4711`]);
    expect(restored.exitCode, restored.text).toBe(0);
    annotate(`restored in ${Math.round(performance.now() - began)} ms`);
    expect(await sums()).toEqual(before);
  });
});
