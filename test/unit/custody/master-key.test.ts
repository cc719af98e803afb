import { describe, expect, test } from 'vitest';
import {
  decryptMessage,
  generateKeyPair,
  keepMasterKey,
  keepMasterShares,
  MasterKey,
  masterKey,
  masterKeyFrom,
  readMasterShares,
  WorkingStore,
} from '../../../src/custody/index.js';
import { MemoryStore } from '../../support/state/memory-store.js';

async function holders(count: number) {
  const pairs = await Promise.all(Array.from({ length: count }, (_, index) => generateKeyPair(`holder ${index}`)));
  return { pairs, recipients: pairs.map(({ fingerprint, public: key }) => ({ name: 'holder', fingerprint, key })) };
}

async function sharesOf(key: MasterKey, count: number, threshold: number): Promise<string[]> {
  const store = new MemoryStore();
  const { pairs, recipients } = await holders(count);
  await keepMasterShares(store, key, recipients, threshold);
  const kept = await readMasterShares(store, key.fingerprint);
  return await Promise.all(pairs.map((pair, index) => decryptMessage(kept?.messages[index] ?? '', pair)));
}

describe('the master key of a peer seal', () => {
  test('derives the same keys in every release, because snapshots depend on them', () => {
    // From `openssl kdf -keylen 32 -kdfopt digest:SHA256 -kdfopt hexkey:0101… -kdfopt info:… HKDF`.
    expect(new MasterKey(Buffer.alloc(32, 1)).keyOf(7)).toEqual({
      id: 'g7-35069fab377db360',
      key: '2YMEEXejOA0MzU2vzN4uPDa5E6KI56AmGdQkArGie84=',
    });
  });

  test('is found by its fingerprint, beside that of another cluster', async () => {
    const working = new WorkingStore(new MemoryStore());
    const [first, second] = [new MasterKey(), new MasterKey()];
    await keepMasterKey(working, first);
    await expect(masterKey(working, second.fingerprint)).rejects.toMatchObject({ code: 'QRT-SEAL-KEY-LOST' });
    await keepMasterKey(working, second);
    expect((await masterKey(working, first.fingerprint)).keyOf(1)).toEqual(first.keyOf(1));
  });

  test('is made by a threshold of shares, not by fewer or by one given twice', async () => {
    const key = new MasterKey();
    const [one = '', , three = ''] = await sharesOf(key, 3, 2);
    expect((await masterKeyFrom([three, one], key.fingerprint)).bytes()).toEqual(key.bytes());
    for (const wrong of [[], [one], [one, one], [one, 'ab']]) {
      await expect(masterKeyFrom(wrong, key.fingerprint)).rejects.toMatchObject({ code: 'QRT-WRONG-SHARE' });
    }
  });

  test('can have a single holder', async () => {
    const key = new MasterKey();
    expect((await masterKeyFrom(await sharesOf(key, 1, 1), key.fingerprint)).bytes()).toEqual(key.bytes());
  });

  test('is not taken for kept by a store that loses its shares', async () => {
    const store = Object.assign(new MemoryStore(), { get: async () => undefined });
    const kept = keepMasterShares(store, new MasterKey(), (await holders(2)).recipients, 2);
    await expect(kept).rejects.toMatchObject({ code: 'QRT-CUSTODY-READBACK' });
  });
});
