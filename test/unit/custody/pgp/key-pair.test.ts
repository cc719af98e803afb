import { createMessage, encrypt, readKey } from 'openpgp';
import { expect, test } from 'vitest';
import {
  decryptMessage,
  deleteKeyPair,
  ensureKeyPair,
  parseRecipients,
  readKeyPair,
  WorkingStore,
} from '../../../../src/custody/index.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

const MODERN = { modernPgpKeys: true };

/** Encrypts as the engine does: a binary message to a binary key, both in base64. */
async function sealTo(key: string, text: string): Promise<string> {
  const encryptionKeys = await readKey({ binaryKey: Uint8Array.from(Buffer.from(key, 'base64')) });
  const message = await encrypt({ message: await createMessage({ text }), encryptionKeys, format: 'binary' });
  return Buffer.from(message).toString('base64');
}

const newWorking = () => new WorkingStore(new MemoryStore());

test('a key pair is created once, decrypts what was encrypted to it, and can be deleted', async () => {
  const working = newWorking();
  expect(await readKeyPair(working, 'bootstrap')).toBeUndefined();
  const pair = await ensureKeyPair(working, 'bootstrap');
  expect(await ensureKeyPair(working, 'bootstrap')).toEqual(pair);
  expect(await readKeyPair(working, 'bootstrap')).toEqual(pair);
  const share = 'c0ffee'.repeat(11);
  expect(await decryptMessage(await sealTo(pair.public, share), pair)).toBe(share);
  await deleteKeyPair(working, 'bootstrap');
  expect(await readKeyPair(working, 'bootstrap')).toBeUndefined();
});

test('our own keys are valid for shares, also on a machine whose clock is hours behind', async () => {
  const { public: key, fingerprint } = await ensureKeyPair(newWorking(), 'lab');
  const behind = new Date(Date.now() - 12 * 3_600_000);
  expect(await parseRecipients(MODERN, [{ name: 'lab', key }], behind)).toEqual([{ name: 'lab', key, fingerprint }]);
});

test.each([
  ['a message to somebody else', async () => sealTo((await ensureKeyPair(newWorking(), 'lab')).public, 'canary')],
  ['garbage', async () => 'AAAA'],
  ['nothing', async () => ''],
])('%s is not decrypted, and the error names the key', async (_, make) => {
  const pair = await ensureKeyPair(newWorking(), 'lab');
  await expect(decryptMessage(await make(), pair)).rejects.toMatchObject({
    code: 'QRT-PGP-DECRYPT',
    message: expect.stringContaining(pair.fingerprint),
  });
});
