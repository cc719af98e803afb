import { describe, expect, test, vi } from 'vitest';
import { SecretsStore, SplitStore, StoreConflict } from '../../../src/state/index.js';
import { withAws } from '../../support/aws/aws-server.js';
import { SLOW_DOWN, Trouble } from '../../support/aws/trouble.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { storeContract } from '../../support/state/store-contract.js';

storeContract('two stores', async () => new SplitStore(new MemoryStore(), new MemoryStore()));

test('keeps only the names of secrets in the second store', async () => {
  const [secrets, others] = [new MemoryStore(), new MemoryStore()];
  const store = new SplitStore(secrets, others);
  for (const key of ['custody/sealed/vault', 'working/keys/bootstrap', 'lock', 'journal/1/1']) {
    await store.put(key, Buffer.from(key));
  }
  expect(await secrets.list('')).toEqual(['custody/sealed/vault', 'working/keys/bootstrap']);
  const names = ['secrets/custody/sealed/vault', 'secrets/working/keys/bootstrap'];
  expect(await others.list('')).toEqual(['journal/1/1', 'lock', ...names]);
  for (const name of names) expect((await others.get(name))?.body).toHaveLength(0);
});

test('lists a new secret at once, although Secrets Manager may take minutes for that', async () => {
  const secrets = new MemoryStore();
  const store = new SplitStore(secrets, new MemoryStore());
  await store.put('working/keys/bootstrap', Buffer.from('x'));
  await secrets.put('working/moved', Buffer.from('of an earlier release'));
  expect(await store.list('working/')).toEqual(['working/keys/bootstrap', 'working/moved']);
  vi.spyOn(secrets, 'list').mockResolvedValue([]);
  expect(await store.list('')).toEqual(['working/keys/bootstrap']);
  await store.erase('');
  expect(await secrets.get('working/keys/bootstrap')).toBeUndefined();
});

describe('an environment’s store in Secrets Manager', () => {
  const server = withAws();
  let count = 0;
  const open = async (endpoint = server.url) => {
    count += 1;
    return new SecretsStore({ region: 'eu-west-1', endpoint, kmsKeyId: null }, `quorate/env-${count}/`);
  };

  storeContract('Secrets Manager', () => open());

  test('reports that it cannot be used, and no conflict with another writer', async () => {
    const trouble = new Trouble(server.url);
    const store = await open(await trouble.listen());
    trouble.mode = SLOW_DOWN;
    const failure = await store.put('working/x', Buffer.from('x'), { absent: true }).catch((error: unknown) => error);
    expect(failure).toMatchObject({ code: 'QRT-AWS' });
    expect(failure).not.toBeInstanceOf(StoreConflict);
    await trouble.close();
  });
});
