import { expect, test } from 'vitest';
import {
  decryptMessage,
  type EntryIn,
  encryptMessage,
  generateKeyPair,
  type PgpKeyPair,
  reencrypted,
  type ShareSet,
} from '../../../../src/custody/index.js';

const [from, to, person] = [
  await generateKeyPair('from'),
  await generateKeyPair('to'),
  await generateKeyPair('person'),
];

async function setOf(generation: string, holders: readonly PgpKeyPair[]): Promise<ShareSet> {
  return {
    generation,
    shares: holders.length,
    threshold: holders.length,
    given: '2030-01-01T00:00:00.000Z',
    recipients: holders.map(({ fingerprint }) => ({ name: 'holder', fingerprint })),
    messages: await Promise.all(holders.map((pair, index) => encryptMessage(`${generation} ${index}`, pair))),
  };
}

const entryOf = (current: ShareSet, pending: ShareSet | null, ...former: ShareSet[]) =>
  ({ ...current, cluster_id: 'one', pending, former }) as unknown as EntryIn<'confirmed'>;

test('the new key opens the shares in force, the pending ones and the former ones', async () => {
  const own = (generation: string) => setOf(generation, [from, from]);
  const moved = await reencrypted(entryOf(await own('current'), await own('pending'), await own('former')), from, to);
  const sets = [moved, moved.pending, ...moved.former].filter((set) => set !== null);
  const shares = sets.flatMap(({ messages }) => messages.map((message) => decryptMessage(message, to)));
  expect((await Promise.all(shares)).join()).toBe('current 0,current 1,pending 0,pending 1,former 0,former 1');
  const holders = sets.flatMap(({ recipients }) => recipients.map(({ fingerprint }) => fingerprint));
  expect(new Set(holders)).toEqual(new Set([to.fingerprint]));
  expect(moved.cluster_id).toBe('one');
});

test('the shares of other holders stay as they are', async () => {
  const entry = entryOf(await setOf('current', [person, person]), null);
  expect(await reencrypted(entry, from, to)).toEqual(entry);
});
