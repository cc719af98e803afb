import { combine } from 'shamir-secret-sharing';
import { describe, expect, test } from 'vitest';
import { availableShares, readPeerSeal } from '../../../src/cluster/index.js';
import { decryptMessage, ensureKeyPair, masterKey, readMasterShares } from '../../../src/custody/index.js';
import { opensKeyring, reachableKeys, rootKeyIn, storageOf } from '../../support/engine/keyring.js';
import { leaderAndFollower, MOUNT } from '../../support/labs/lab-access.js';
import { killMachine } from '../../support/labs/machines.js';
import { mainOf } from '../../support/labs/main-of.js';
import { engineOf } from '../../support/labs/openbao.js';
import { sharedLab } from '../../support/labs/shared-lab.js';
import { soakOnly } from '../../support/soak.js';
import { until } from '../../support/until.js';

describe.each([
  ['openbao', 'peers'],
  ['vault', 'shamir'],
  ...soakOnly(['vault', 'peers'], ['openbao', 'shamir']),
] as const)('the root key of %s with %s', (engine, seal) => {
  const main = (environment: string) => mainOf([{ environment }], { engine: engineOf(engine), seal: `Seal.${seal}()` });
  const { lab, access, put, get, succeeds, json } = sharedLab({ label: 'root', main });
  const snapshots = { old: '', later: '' };
  let oldRoot = '';
  /** What a copy of the store and the old snapshot reveal. */
  let oldKeys: string[] = [];

  const storage = (id: string) => storageOf(access.environment.snapshots.archiveOf(id));
  const take = async (): Promise<string> => (await json('snapshot take')).id;
  const opens = async (id: string, keys: readonly string[]) => {
    const stored = await storage(id);
    return reachableKeys(stored, keys).some((key) => opensKeyring(stored, key));
  };
  /** The unseal key, or the first generations of the master key. */
  const sealKeys = async () => {
    const { store, working } = access.environment;
    if (seal === 'peers') {
      const master = await masterKey(working, (await readPeerSeal(store)).fingerprint);
      return [1, 2, 3, 4].map((generation) => master.keyOf(generation).key);
    }
    const shares = await availableShares(access.cluster, null);
    const key = await combine(shares.map((share) => Uint8Array.from(Buffer.from(share, 'hex'))));
    return [Buffer.from(key).toString('base64')];
  };
  const healthy = async () => {
    await until('it is healthy', () => lab.status().then((now) => now.healthy || { not: now.problems }), 120_000);
    access.cluster.logins.forget();
    expect(await get('kept')).toBe('from the beginning');
  };

  test('still opens snapshots after a rotation of the encryption key', async () => {
    snapshots.old = await take();
    const [old, keys] = [await storage(snapshots.old), await sealKeys()];
    oldRoot = rootKeyIn(old, keys[0] ?? '') ?? '';
    oldKeys = reachableKeys(old, keys);
    expect(opensKeyring(old, oldRoot)).toBe(true);
    await succeeds('keys rotate');
    const rotated = await storage(await take());
    expect(opensKeyring(rotated, oldRoot)).toBe(true);
    oldKeys = reachableKeys(rotated, oldKeys);
  });

  if (seal === 'shamir')
    test('needs a rekey, which alone leaves a way from the old keys to the new', async () => {
      expect((await lab.quorate(['keys', 'rotate', lab.environment, '--root'])).text).toContain('QRT-NO-REKEY');
      await succeeds('keys rekey');
      await succeeds('keys verify');
      const rekeyed = await storage(await take());
      expect(opensKeyring(rekeyed, oldRoot)).toBe(false);
      oldKeys = reachableKeys(rekeyed, oldKeys);
      expect(oldKeys).toEqual(expect.arrayContaining(await sealKeys()));
      await succeeds('keys rekey');
    });

  test('is replaced, and no old key leads to the keyring of a later snapshot', async () => {
    const { rotated } = await json('keys rotate', '--root');
    expect(rotated).toMatchObject({ seal, term: 3, taken_meanwhile: [] });
    await healthy();
    await put('later', 'closed');
    snapshots.later = await take();
    for (const id of [rotated.snapshot, snapshots.later]) {
      expect(await opens(id, oldKeys)).toBe(false);
      expect(await opens(id, await sealKeys())).toBe(true);
    }
    expect(await opens(snapshots.old, [oldRoot])).toBe(true);
  });

  test('reaches a node that joins, and a standby that takes over', async () => {
    const [, standby] = leaderAndFollower(await lab.status());
    await (await access.environment.agent(standby)).wipe();
    expect((await lab.deploy()).text).toContain(`join ${standby}`);
    await succeeds('node step-down');
    await healthy();
    expect(await get('later')).toBe('closed');
  });

  test('comes back with an older snapshot, in a copy and in the cluster, and so does the new one', async () => {
    await put('kept', 'overwritten');
    await succeeds('secret restore', `${MOUNT}/kept`, '--overwrite', '--snapshot', snapshots.old);
    await healthy();
    await succeeds('restore', '--snapshot', snapshots.old);
    await healthy();
    expect(await get('later')).toBeUndefined();
    expect(await opens(await take(), [oldRoot])).toBe(true);
    await succeeds('restore', '--snapshot', snapshots.later);
    await healthy();
    expect(await get('later')).toBe('closed');
  });

  if (seal === 'peers')
    test('is unsealed by the new seal shares alone after a power cut', async () => {
      const { store, working } = access.environment;
      const { fingerprint, replaces = [], members } = await readPeerSeal(store);
      for (const one of [fingerprint, ...replaces]) await working.delete(`keys/peers-${one}`);
      const { faults } = await access.environment.platformClient();
      await Promise.all(members.map(({ id }) => killMachine(access, id)));
      await Promise.all(members.map(({ id }) => faults.start(id)));
      const key = await ensureKeyPair(working, 'lab');
      const messages = (await readMasterShares(store, fingerprint))?.messages ?? [];
      const shares = await Promise.all(messages.map((message) => decryptMessage(message, key)));
      const unsealed = await lab.quorate(['unseal', lab.environment, '--shares'], { input: `${shares.join('\n')}\n` });
      expect(unsealed.exitCode, unsealed.text).toBe(0);
      await healthy();
    });
});
