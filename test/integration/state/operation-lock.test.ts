import { describe, expect, test } from 'vitest';
import {
  currentHolder,
  DiskStore,
  type EnvironmentStore,
  LeaseWatch,
  newOperationId,
  OperationLock,
  who,
} from '../../../src/state/index.js';
import { Child } from '../../support/state/child.js';
import { FaultyStore } from '../../support/state/faulty-store.js';
import { MemoryStore } from '../../support/state/memory-store.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const operation = 'deploy-1';
const TTL = 30_000;

function clock(start = Date.now()) {
  let now = start;
  const pass = (ms: number) => {
    now += ms;
  };
  return { read: () => now, pass };
}

/** Writes the lock of a holder on another computer, whose process cannot be looked up. */
async function writeElsewhere(store: EnvironmentStore, ttl_ms: number, renewed: Date): Promise<void> {
  const process = { pid: 7, startTime: 1, bootId: 'another', pidNamespace: 'pid:[1]' };
  const since = renewed.toISOString();
  const holder = { nonce: 'n', who: 'a@b', host: 'b', pid: 7, since, operation: 'deploy-1', process };
  const record = { schema: 1, token: 7, renewals: 0, renewed: since, ttl_ms, holder };
  await store.put('lock', Buffer.from(JSON.stringify(record)));
}

/** Changes the lock as if its holder had died: it names a process that does not exist. */
async function abandon(store: EnvironmentStore): Promise<void> {
  const record = JSON.parse(Buffer.from((await store.get('lock'))?.body ?? []).toString());
  record.holder.process.startTime = 1;
  await store.put('lock', Buffer.from(JSON.stringify(record)));
}

describe('the operation lock', () => {
  test('tells a second caller who holds it and since when, and is free after its release', async () => {
    const store = new MemoryStore();
    const first = await OperationLock.acquire(store, { operation });
    await expect(OperationLock.acquire(store, { operation: 'deploy-2' })).rejects.toMatchObject({
      code: 'QRT-LOCKED',
      message: expect.stringMatching(
        new RegExp(`${who()} \\(process ${process.pid}, operation deploy-1\\) since ${first.holder.since}`),
      ),
      fix: expect.stringContaining('expires 30 s after'),
    });
    expect(await currentHolder(store)).toMatchObject({ operation, who: who() });
    await first.release();
    expect(await currentHolder(store)).toBeUndefined();
    const second = await OperationLock.acquire(store, { operation: 'deploy-2' });
    expect(second.token).toBe(first.token + 1);
    await second.release();
  });

  test('is held by exactly one of many callers at once', async () => {
    const store = new DiskStore(await temporaryDir());
    const results = await Promise.allSettled(
      Array.from({ length: 8 }, () => OperationLock.acquire(store, { operation: newOperationId('deploy') })),
    );
    const held = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
    expect(held).toHaveLength(1);
    await held[0]?.assertHeld();
    await held[0]?.release();
  });

  test('waits as long as it was asked to', async () => {
    const store = new MemoryStore();
    const first = await OperationLock.acquire(store, { operation });
    const second = OperationLock.acquire(store, { operation: 'deploy-2', wait: 10_000 });
    await expect(Promise.race([second, first.assertHeld()])).resolves.toBeUndefined();
    await first.release();
    expect((await second).token).toBe(2);
    const aborted = OperationLock.acquire(store, { operation, wait: 10_000, signal: AbortSignal.timeout(20) });
    await expect(aborted).rejects.toThrow(/abort/i);
  });

  test('release is idempotent and never touches a later holder', async () => {
    const store = new MemoryStore();
    const first = await OperationLock.acquire(store, { operation });
    await abandon(store);
    const second = await OperationLock.acquire(store, { operation: 'deploy-2' });
    await first.release();
    await first.release();
    await second.assertHeld();
    await second.release();
    await second.release();
    expect(await currentHolder(store)).toBeUndefined();
  });

  test('a holder whose lease was taken over stops before its next step', async () => {
    const store = new MemoryStore();
    const slow = await OperationLock.acquire(store, { operation });
    await abandon(store);
    const next = await OperationLock.acquire(store, { operation: 'deploy-2' });
    expect(next.token).toBeGreaterThan(slow.token);
    await expect(slow.assertHeld()).rejects.toMatchObject({
      code: 'QRT-LOCK-LOST',
      message: expect.stringContaining('operation deploy-2'),
    });
    expect(slow.lost.aborted).toBe(true);
    await expect(slow.assertHeld()).rejects.toMatchObject({ code: 'QRT-LOCK-LOST' });
    await next.assertHeld();
    await next.release();
  });

  test('a holder that was late keeps the lock with a fresh lease if nobody else took it', async () => {
    const store = new MemoryStore();
    const time = clock();
    const lock = await OperationLock.acquire(store, { operation, clock: time.read, ttl: TTL });
    time.pass(TTL * 3);
    await lock.assertHeld();
    await expect(
      OperationLock.acquire(store, { operation: 'deploy-2', clock: time.read, ttl: TTL }),
    ).rejects.toMatchObject({ code: 'QRT-LOCKED' });
    await lock.release();
  });

  test.each([
    ['40 s ahead', 40_000],
    ['an hour ahead', 3_600_000],
    ['an hour behind', -3_600_000],
  ])('is not taken from a live holder by a caller whose clock is %s', async (_, skew) => {
    const store = new MemoryStore();
    const lock = await OperationLock.acquire(store, { operation, ttl: 3_000 });
    const reported: string[] = [];
    const rival = OperationLock.acquire(store, {
      operation: 'deploy-2',
      clock: () => Date.now() + skew,
      progress: (line) => reported.push(line),
    });
    await expect(rival).rejects.toMatchObject({ code: 'QRT-LOCKED' });
    expect(reported).toEqual([expect.stringContaining('it is watched for 3 s')]);
    await lock.assertHeld();
    expect(lock.token).toBe(1);
    await lock.release();
  });

  test('is renewed in time also by a holder whose clock was set back', async () => {
    const store = new MemoryStore();
    let skew = 0;
    const lock = await OperationLock.acquire(store, { operation, ttl: 1_500, clock: () => Date.now() + skew });
    skew = -600;
    const watch = new LeaseWatch();
    const until = performance.now() + 3_000;
    while (performance.now() < until) {
      expect(await currentHolder(store, watch)).toMatchObject({ operation });
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    await lock.release();
  });

  test('is taken from a dead holder on another host after it was watched for as long as a lease lasts', async () => {
    const store = new MemoryStore();
    await writeElsewhere(store, 400, new Date(Date.now() - 60_000));
    const before = performance.now();
    const lock = await OperationLock.acquire(store, { operation });
    expect(performance.now() - before).toBeGreaterThan(400);
    expect(lock.token).toBe(8);
    await lock.release();
  });

  test('a deleted record is a lost lock, not a held one', async () => {
    const store = new MemoryStore();
    const lock = await OperationLock.acquire(store, { operation });
    await store.delete('lock');
    await expect(lock.assertHeld()).rejects.toMatchObject({ code: 'QRT-LOCK-LOST' });
  });

  test('its heartbeat keeps a short lease alive', async () => {
    const store = new MemoryStore();
    const lock = await OperationLock.acquire(store, { operation, ttl: 120 });
    const read = async () => JSON.parse(Buffer.from((await store.get('lock'))?.body ?? []).toString()).renewals;
    const deadline = performance.now() + 60_000;
    while ((await read()) < 3) {
      expect(performance.now(), `renewals: ${await read()}`).toBeLessThan(deadline);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
    await lock.release();
  });
});

describe('on a network that loses replies, the operation lock', () => {
  test.each(['after', 'repeated'] as const)('recognises its own write (%s)', async (fault) => {
    const store = new FaultyStore(new MemoryStore());
    const time = clock();
    store.failNextPut(fault);
    const lock = await OperationLock.acquire(store, { operation, clock: time.read, ttl: TTL });
    time.pass(TTL / 2);
    store.failNextPut(fault);
    await lock.assertHeld();
    await lock.assertHeld();
    await lock.release();
  });

  test('does not count as held while the store is out of reach, and does again afterwards', async () => {
    const store = new FaultyStore(new MemoryStore());
    const lock = await OperationLock.acquire(store, { operation });
    store.reachable = false;
    await expect(lock.assertHeld()).rejects.toThrow('no route to host');
    store.reachable = true;
    await lock.assertHeld();
    store.reachable = false;
    await lock.release();
  });
});

describe('a holder whose store is out of reach', () => {
  const lossOf = async (lock: OperationLock) =>
    await new Promise<{ error: unknown; at: number }>((resolve) => {
      lock.lost.addEventListener('abort', () => resolve({ error: lock.lost.reason, at: performance.now() }));
    });

  test.each([
    ['refuses', { reachable: false }],
    ['does not answer', { silent: true }],
  ])('stops before somebody else can have the lock (the store %s)', async (_, trouble) => {
    const inner = new MemoryStore();
    const store = new FaultyStore(inner);
    const lock = await OperationLock.acquire(store, { operation, ttl: 1_200 });
    const loss = lossOf(lock);
    Object.assign(store, trouble);
    // The rival reaches the store, and cannot look up the process of the holder.
    const record = JSON.parse(Buffer.from((await inner.get('lock'))?.body ?? []).toString());
    record.holder.process.bootId = 'another';
    await inner.put('lock', Buffer.from(JSON.stringify(record)));
    const rival = await OperationLock.acquire(inner, { operation: 'deploy-2', wait: 30_000 });
    const taken = performance.now();
    const { error, at } = await loss;
    expect(error).toMatchObject({ code: 'QRT-LOCK-LOST', message: expect.stringContaining('for 1.2 s') });
    expect(at).toBeLessThan(taken);
    await expect(lock.assertHeld()).rejects.toBe(error);
    await lock.release();
    await rival.assertHeld();
    await rival.release();
  });

  test('stops at once when its computer has slept past the lease: one of its clocks stood still meanwhile', async () => {
    const store = new FaultyStore(new MemoryStore());
    const time = clock();
    const lock = await OperationLock.acquire(store, { operation, clock: time.read, ttl: TTL });
    store.reachable = false;
    await expect(lock.assertHeld()).rejects.toThrow('no route to host');
    expect(lock.lost.aborted).toBe(false);
    time.pass(TTL);
    await expect(lock.assertHeld()).rejects.toMatchObject({
      code: 'QRT-LOCK-LOST',
      message: expect.stringContaining('no route to host'),
    });
    expect(lock.lost.aborted).toBe(true);
  });

  test('a question without an answer ends with the lease', async () => {
    const store = new FaultyStore(new MemoryStore());
    const lock = await OperationLock.acquire(store, { operation, ttl: 300 });
    store.silent = true;
    await expect(lock.assertHeld()).rejects.toMatchObject({ code: 'QRT-LOCK-LOST' });
  });
});

describe('between processes, the operation lock', () => {
  const acquire = (store: EnvironmentStore, wait = 0) => OperationLock.acquire(store, { operation: 'deploy-2', wait });

  test('is taken over at once from a holder that was killed with SIGKILL, with the next token', async () => {
    const root = await temporaryDir();
    const child = new Child('hold-lock.ts', root, operation);
    expect(await child.line('held')).toBe('held 1');
    const store = new DiskStore(root);
    await expect(acquire(store)).rejects.toMatchObject({
      code: 'QRT-LOCKED',
      message: expect.stringContaining(`process ${child.pid}, operation deploy-1`),
    });
    child.kill('SIGKILL');
    await child.exited();
    const lock = await acquire(store);
    expect(lock.token).toBe(2);
    await lock.release();
  });

  test('is taken over from a holder that slept past its lease, which stops when it wakes up', async () => {
    const root = await temporaryDir();
    const child = new Child('hold-lock.ts', root, operation, '300');
    await child.line('held');
    child.kill('SIGSTOP');
    const store = new DiskStore(root);
    const lock = await acquire(store, 5_000);
    expect(lock.token).toBe(2);
    child.kill('SIGCONT');
    child.kill('SIGUSR2');
    expect(await child.line('stopped')).toBe('stopped QRT-LOCK-LOST');
    await lock.assertHeld();
    await lock.release();
  });
});
