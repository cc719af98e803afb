import { randomBytes } from 'node:crypto';
import { chmod, chown, mkdir, readdir, rename, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import {
  BucketStore,
  directoryAt,
  OperationLock,
  type SshLocation,
  StoreConflict,
  storeLocation,
} from '../../../../src/state/index.js';
import { Sshd } from '../../../support/channel/sshd.js';
import { HAS_ROOT_SSHD, run, Workstation } from '../../../support/channel/workstation.js';
import { storeContract } from '../../../support/state/store-contract.js';
import { serverDirectory, storeServer } from '../../../support/state/store-server.js';

const at = (ssh: string, directory: string) => storeLocation.parse({ ssh, directory }) as SshLocation;
const text = async (store: BucketStore, key: string) => Buffer.from((await store.get(key))?.body ?? []).toString();
const bytes = (value: string) => Buffer.from(value);

async function started() {
  const station = await Workstation.create();
  const sshd = await storeServer(station, 'ops');
  const directory = join(await serverDirectory(), `it's $(a) "store" *`);
  await mkdir(directory);
  return { sshd, station, directory, open: () => new BucketStore(at('ops', directory)) };
}

describe.runIf(HAS_ROOT_SSHD)('a store in a directory on a server', () => {
  storeContract('SSH', async () => (await started()).open());

  test('loses no update among writers with separate sessions', async () => {
    const { open, sshd } = await started();
    const increment = async (store: BucketStore) => {
      for (let done = 0; done < 8; ) {
        const present = await store.get('counter');
        const next = bytes(String(Number(Buffer.from(present?.body ?? []).toString()) + 1));
        await store.put('counter', next, present ? { etag: present.etag } : { absent: true }).then(
          () => done++,
          (error: unknown) => expect(error).toBeInstanceOf(StoreConflict),
        );
      }
    };
    await Promise.all([open(), open(), open(), open()].map(increment));
    expect(await text(open(), 'counter')).toBe('32');
    expect(sshd.logins()).toBe(1);
  });

  test('has the old or the new value whenever the connection is cut, and takes the next write', async () => {
    const { open, sshd, directory } = await started();
    const store = open();
    let present = randomBytes(2_000_000);
    await store.put('lock', present);
    const began = performance.now();
    await store.put('lock', present);
    const duration = performance.now() - began;
    const failures: unknown[] = [];
    for (const share of [0, 0.2, 0.4, 0.6, 0.8, 0.95]) {
      const next = randomBytes(2_000_000);
      const put = store.put('lock', next).catch((error: unknown) => void failures.push(error));
      await new Promise((resolve) => setTimeout(resolve, share * duration));
      sshd.signalConnections('SIGKILL');
      const isAnswered = (await put) !== undefined;
      const found = Buffer.from((await store.get('lock'))?.body ?? []);
      expect(found.equals(next) || (!isAnswered && found.equals(present))).toBe(true);
      present = found;
    }
    expect(failures.length).toBeGreaterThan(0);
    for (const failure of failures) expect(failure).toMatchObject({ code: 'QRT-STORE' });
    await store.put('lock', bytes('last'));
    expect((await readdir(directory)).sort()).toEqual(['.lock', 'lock']);
  }, 120_000);

  test('keeps a lock across a lost connection, and loses it when the server stays silent', async () => {
    const { open, sshd } = await started();
    const lock = await OperationLock.acquire(open(), { operation: 'deploy-1' });
    sshd.signalConnections('SIGKILL');
    await lock.assertHeld();
    await expect(OperationLock.acquire(open(), { operation: 'deploy-2' })).rejects.toMatchObject({
      code: 'QRT-LOCKED',
    });
    await lock.release();
    const store = open();
    const short = await OperationLock.acquire(store, { operation: 'deploy-3', ttl: 2_000 });
    sshd.signalConnections('SIGSTOP');
    await expect(short.assertHeld()).rejects.toMatchObject({ code: 'QRT-LOCK-LOST' });
    // The unanswered request would otherwise log in again while the test's files are removed.
    sshd.signalConnections('SIGCONT');
    expect(await text(store, 'lock')).toContain('deploy-3');
    expect(JSON.parse(await text(store, 'lock')).renewals).toBe(0);
  }, 60_000);

  test('never takes a missing directory or a server that is off for an empty store', async () => {
    const { open, sshd, directory } = await started();
    const store = open();
    await store.put('cluster/spec', bytes('x'));
    await rename(directory, `${directory}.unmounted`);
    const missing = { code: 'QRT-STORE', message: expect.stringContaining('there is no directory') };
    for (const call of [
      store.get('cluster/spec'),
      store.list(''),
      store.put('lock', bytes('x')),
      store.delete('lock'),
    ].map((one) => one.catch((error: unknown) => error))) {
      expect(await call).toMatchObject(missing);
    }
    await sshd.stop();
    await expect(store.get('cluster/spec')).rejects.toMatchObject({
      code: 'QRT-STORE',
      fix: expect.stringContaining('Try `ssh ops`'),
    });
  });

  test('keeps the old value when the disk is full', async () => {
    const { open, directory } = await started();
    await run('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', directory]);
    onTestFinished(async () => void (await run('umount', ['--lazy', directory])));
    const store = open();
    await store.put('lock', bytes('old'));
    await expect(store.put('lock', randomBytes(100_000))).rejects.toThrow(/No space left/);
    expect(await text(store, 'lock')).toBe('old');
    await store.put('lock', bytes('new'));
    await expect(store.put('lock', new Uint8Array(17 * 1024 ** 2))).rejects.toThrow(/the limit is 16 MiB/);
  });

  test('is shared by the group of a directory with the setgid bit, and is private otherwise', async () => {
    const [station, parent, GROUP] = [await Workstation.create(), await serverDirectory(), 61000];
    await storeServer(station, 'first', { uid: 61001, groups: [GROUP] });
    await storeServer(station, 'second', { uid: 61002, groups: [GROUP] });
    await storeServer(station, 'former', { uid: 61003, groups: [] });
    await chown(parent, 0, GROUP);
    await chmod(parent, 0o2775);
    const shared = join(parent, 'store');
    expect(await directoryAt(at('first', shared)).create()).toBe('group');
    const as = (alias: string, directory = shared) => new BucketStore(at(alias, directory));
    const etag = await as('first').put('working/keys/lab', bytes('first'));
    await as('second').put('working/keys/lab', bytes('second'), { etag });
    expect(await text(as('first'), 'working/keys/lab')).toBe('second');
    expect((await stat(join(shared, 'working/keys/lab'))).mode & 0o777).toBe(0o660);
    await expect(as('former').get('working/keys/lab')).rejects.toThrow(/permission denied/);
    await chown(join(shared, 'working'), 0, 0);
    await expect(as('second').get('working/keys/lab')).rejects.toThrow(/permission denied/);
    await expect(as('second').list('working/keys/')).rejects.toThrow(/permission denied/);

    await chmod(parent, 0o775);
    const own = join(parent, 'own');
    expect(await directoryAt(at('first', own)).create()).toBe('account');
    await expect(as('second', own).list('')).rejects.toThrow(/permission denied/);
    await chmod(own, 0o777);
    await expect(directoryAt(at('first', own)).create()).rejects.toThrow(/every user of first can write/);
  });

  test('says that an account has no shell', async () => {
    const station = await Workstation.create();
    const { target } = await Sshd.start('', ['SetEnv HOME=/nonexistent', 'ForceCommand /usr/sbin/nologin']);
    await station.write('.ssh/id_ed25519', target.privateKey);
    const location = { ssh: target.host, port: target.port, host_key: target.hostKey, directory: '/srv/store' };
    await expect(new BucketStore(storeLocation.parse(location)).get('lock')).rejects.toThrow(/does not run commands/);
  });
});
