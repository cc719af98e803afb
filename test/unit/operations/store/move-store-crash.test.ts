import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test, vi } from 'vitest';
import { FileSigner, WorkingStore } from '../../../../src/custody/index.js';
import { locationsOf } from '../../../../src/environment/index.js';
import { moveStore } from '../../../../src/operations/store/move-store.js';
import { type StoreBucket, storeBucket } from '../../../../src/schema/index.js';
import {
  bucketOf,
  DiskStore,
  type EnvironmentStore,
  encodeJson,
  OperationLock,
  SplitStore,
} from '../../../../src/state/index.js';
import { EVERYTHING } from '../../../support/everything.js';
import { MemoryStore } from '../../../support/state/memory-store.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

/** Number of writes that the process can still make before it is killed. */
let left = Number.POSITIVE_INFINITY;

/** Makes a store fail once the process is dead. The last write may happen, but its reply is lost. */
function mortal<T extends EnvironmentStore>(store: T): T {
  for (const name of ['put', 'delete', 'erase'] as const) {
    const act = store[name].bind(store) as (...args: unknown[]) => Promise<unknown>;
    Object.assign(store, {
      [name]: async (...args: unknown[]) => {
        left -= 1;
        if (left < 0) throw new Error('killed');
        const answer = await act(...args);
        if (left === 0) throw new Error('killed');
        return answer;
      },
    });
  }
  return store;
}

const stores = new Map<string, EnvironmentStore>();
const buckets = new Map<string, MemoryStore>();

vi.mock('../../../../src/environment/open-store.js', async (original) => ({
  ...(await original<object>()),
  openStore: (location: StoreBucket | undefined, { home }: { home: string }) => opened(location, home),
}));

function opened(location: StoreBucket | undefined, home: string): EnvironmentStore {
  const name = location ? JSON.stringify(location) : home;
  const known = stores.get(name);
  if (known) return known;
  const made = mortal(location ? ofLocation(location) : new DiskStore(home));
  stores.set(name, made);
  return made;
}

function ofLocation({ bucket, prefix, secrets_prefix: secrets }: StoreBucket): EnvironmentStore {
  const part = (name: string) =>
    buckets.get(name) ?? buckets.set(name, new MemoryStore()).get(name) ?? new MemoryStore();
  const others = part(`${bucket}/${prefix}`);
  return secrets === null ? others : new SplitStore(part(`secrets/${secrets}`), others);
}

/** Removes the holder from the lock: the lock of a dead process is free, but this process is still alive. */
async function forgetHolder(store: EnvironmentStore): Promise<void> {
  const lock = await store.get('lock');
  if (lock) await store.put('lock', encodeJson({ ...JSON.parse(Buffer.from(lock.body).toString()), holder: null }));
}

/** Kills after every write when all tests run, else only after some. */
const STEP = EVERYTHING ? 1 : 7;
const NAME = 'prod';
const DOCUMENTS = [
  'custody/sealed/vault/entry',
  'cluster/facts',
  'journal/00000007/000001',
  'site',
  'heal',
  'review/access',
];
const location = (more: object) => storeBucket.parse({ bucket: 'acme', region: 'eu-west-1', ...more });

test.each([
  ['a folder', undefined],
  ['a bucket whose keys are plain objects', location({ prefix: 'a/' })],
  ['another bucket', location({ bucket: 'other', prefix: 'b/', secrets_prefix: 'b/' })],
])('a move from %s can be killed after every write: nothing is lost, at most one store is valid', async (_, from) => {
  let ended = false;
  for (let effects = 1; !ended; effects += STEP) {
    stores.clear();
    buckets.clear();
    const projectDir = await temporaryDir();
    const home = path.join(projectDir, '.quorate', NAME);
    const file = path.join(projectDir, 'cdktf.json');
    writeFileSync(file, JSON.stringify({ context: { quorate: { stores: from ? { [NAME]: from } : {} } } }));
    const old = opened(from, home);
    const signer = new FileSigner(new WorkingStore(old), NAME);
    await signer.prepare();
    const { client } = await signer.authorities();
    for (const key of DOCUMENTS) await old.put(key, Buffer.from(JSON.stringify(key)));
    await (await OperationLock.acquire(old, { operation: 'deploy-1' })).release();

    const to = location({ prefix: 'a/', secrets_prefix: 'quorate/prod/' });
    const move = () =>
      moveStore({ projectDir, name: NAME, to, signal: new AbortController().signal, progress: () => undefined });
    left = effects;
    ended = await move().then(
      () => true,
      () => false,
    );
    left = Number.POSITIVE_INFINITY;
    await forgetHolder(old);
    const authoritiesOf = (store: EnvironmentStore) =>
      new FileSigner(new WorkingStore(store), NAME).authorities().catch(() => undefined);
    const isNamed = readFileSync(file, 'utf8').includes('quorate/prod/');
    expect(isNamed && (await authoritiesOf(old)) !== undefined, `after ${effects} effects`).toBe(false);

    await move();
    const there = opened(bucketOf(locationsOf(projectDir).stores[NAME]), home);
    expect((await authoritiesOf(there))?.client).toEqual(client);
    for (const key of DOCUMENTS)
      expect(Buffer.from((await there.get(key))?.body ?? []).toString()).toBe(JSON.stringify(key));
    expect(await there.list('working/')).toEqual(['working/authorities']);
    expect((await OperationLock.acquire(there, { operation: 'deploy-2' })).token).toBeGreaterThan(1);
    const secret = (await old.list('')).filter((key) => /^(custody|review|working)/.test(key));
    expect(secret).toEqual(['working/authorities', 'working/distant-authorities', 'working/moved']);
    await expect(new FileSigner(new WorkingStore(old), NAME).prepare()).rejects.toMatchObject({
      code: 'QRT-STORE-MOVED',
    });
    expect(effects).toBeLessThan(200);
  }
});

const SHARED = location({ prefix: 'shared/' });
const KEY = 'working/keys/seal';
const TAKEN = { code: 'QRT-STORE-TAKEN' };
const keyIn = async (store: EnvironmentStore) => Buffer.from((await store.get(KEY))?.body ?? []).toString();

async function checkout(key?: string) {
  const projectDir = await temporaryDir();
  const store = opened(undefined, path.join(projectDir, '.quorate', NAME));
  if (key) await store.put(KEY, Buffer.from(key));
  const move = (progress: (line: string) => void = () => undefined) =>
    moveStore({ projectDir, name: NAME, to: SHARED, signal: new AbortController().signal, progress });
  const interruptAt = (words: string) =>
    expect(
      move((line) => {
        if (line.startsWith(words)) throw new Error('interrupted');
      }),
    ).rejects.toThrow('interrupted');
  return { projectDir, store, move, interruptAt };
}

function emptyDestination(): EnvironmentStore {
  stores.clear();
  buckets.clear();
  return opened(SHARED, '');
}

test.for(['copying', 'cdktf.json', 'deleting'])(
  'only its own checkout resumes a move that ended at "%s"',
  async (words) => {
    const shared = emptyDestination();
    const [owner, copied] = [await checkout('ours'), await checkout()];
    await owner.interruptAt('copying');
    cpSync(owner.projectDir, copied.projectDir, { recursive: true });
    await owner.interruptAt(words);
    const before = await shared.list('');
    for (const other of [await checkout(), await checkout('theirs'), copied]) {
      await expect(other.move()).rejects.toMatchObject(TAKEN);
    }
    expect(await shared.list('')).toEqual(before);
    await owner.move();
    expect([await keyIn(shared), await keyIn(owner.store)]).toEqual(['ours', '']);
  },
);

test('a fresh clone in the same directory does not resume a move', async () => {
  emptyDestination();
  const owner = await checkout('ours');
  await owner.interruptAt('copying');
  rmSync(owner.store.location, { recursive: true });
  await expect(owner.move()).rejects.toMatchObject(TAKEN);
});

test('a checkout that pulls the cdktf.json of an unfinished move keeps its own local store', async () => {
  emptyDestination();
  const [owner, other] = [await checkout('ours'), await checkout('theirs')];
  await owner.interruptAt('deleting');
  cpSync(path.join(owner.projectDir, 'cdktf.json'), path.join(other.projectDir, 'cdktf.json'));
  expect(await other.move()).toMatchObject({ changed: false });
  await owner.move();
  expect([await keyIn(other.store), await keyIn(owner.store)]).toEqual(['theirs', '']);
});

test('of two checkouts that move at the same time, one is refused and keeps its store', async () => {
  const shared = emptyDestination();
  const both = [await checkout('one'), await checkout('two')];
  const moves = await Promise.allSettled(both.map(({ move }) => move()));
  expect(moves.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: TAKEN }]);
  const keys = await Promise.all([shared, ...both.map(({ store }) => store)].map(keyIn));
  expect(keys.toSorted()).toEqual(['', 'one', 'two']);
});

test('the move of an earlier release is resumed only if that loses nothing', async () => {
  const shared = emptyDestination();
  await shared.put('working/moving', encodeJson({ schema: 1, from: null }));
  await shared.put(KEY, Buffer.from('ours'));
  for (const key of [undefined, 'theirs']) await expect((await checkout(key)).move()).rejects.toMatchObject(TAKEN);
  expect(await (await checkout('ours')).move()).toMatchObject({ changed: true });
});
