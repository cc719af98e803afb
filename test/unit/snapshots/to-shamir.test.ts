import { createCipheriv, createHash, randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { createRecord, encrypted, opensKeyring, readArchive, withShamirSeal } from '../../../src/snapshots/index.js';
import { BATCH_BYTES, encodeEntry } from '../../../src/snapshots/verify/archive.js';
import { tarOf } from '../../support/snapshots/archive.js';
import { temporaryDir } from '../../support/state/temporary-dir.js';

const [rootKey, recoveryKey] = [randomBytes(32), randomBytes(32)];
const plain = { rootKey: Buffer.from(JSON.stringify([rootKey.toString('base64')])), recoveryKey };
const INFO = { shares: 'a-nonce', seal: { type: 'awskms', shares: 3, threshold: 2 } };
const keys = { keyring: keyringOf(rootKey), rootKey: undefined, recoveryKey: undefined };
const OF_SEAL: [string, Buffer][] = [
  ['core/hsm/barrier-unseal-keys', randomBytes(300)],
  ['core/keyring', keys.keyring],
  ['core/recovery-config', Buffer.from('{"type":"shamir","nonce":"old","secret_shares":5,"secret_threshold":3}')],
  ['core/recovery-key', randomBytes(300)],
  ['core/seal-config', Buffer.from('{"type":"awskms","nonce":""}')],
];

function keyringOf(key: Buffer): Buffer {
  const nonce = randomBytes(12);
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(Buffer.from('core/keyring'));
  return Buffer.concat([Buffer.alloc(5), nonce, cipher.update('{}'), cipher.final(), cipher.getAuthTag()]);
}

async function fileWith(path: string, entries: readonly [string, Buffer][]): Promise<void> {
  const state = Buffer.concat(entries.map(([key, value]) => encodeEntry(key, value)));
  const files = { 'meta.json': JSON.stringify({ Index: 7, Term: 2, Size: state.length }), 'state.bin': state };
  const sums = Object.entries(files).map(
    ([name, one]) => `${createHash('sha256').update(one).digest('hex')}  ${name}\n`,
  );
  writeFileSync(path, gzipSync(await tarOf({ ...files, SHA256SUMS: sums.join(''), 'SHA256SUMS.sealed': 'sealed' })));
}

test('a copy with the Shamir seal opens with the recovery key, and keeps all other entries wherever its pieces end', async () => {
  const path = join(await temporaryDir(), 'one.snap');
  const record = createRecord(INFO, keys, plain);
  expect(Buffer.from(record.root_key, 'base64')).toHaveLength(76);
  const sizes = fc.oneof(fc.nat(300), fc.integer({ min: BATCH_BYTES - 2_500, max: BATCH_BYTES }));
  const property = fc.asyncProperty(sizes, fc.nat(300), async (before, after) => {
    const own: [string, Buffer][] = [before, after].map((size, index) => [
      `data/${index}`,
      Buffer.alloc(size, index + 1),
    ]);
    await fileWith(path, [...own.slice(0, 1), ...OF_SEAL, ...own.slice(1)]);
    const seen = new Map<string, number>();
    const copy = await readArchive(await withShamirSeal(path, record), (key, size) => seen.set(key, size));
    expect(copy.info).toMatchObject({ index: 7, shares: 'a-nonce', seal: { type: 'shamir', shares: 3, threshold: 2 } });
    expect(copy.meta).toMatchObject({ Size: copy.bytes });
    expect([recoveryKey, rootKey].map((key) => opensKeyring(copy.keys, key))).toEqual([true, false]);
    expect([...seen.keys()]).toEqual([
      'data/0',
      'core/hsm/barrier-unseal-keys',
      'core/keyring',
      'core/seal-config',
      'data/1',
    ]);
    expect(seen.get('data/1')).toBeGreaterThan(after);
  });
  await fc.assert(property, { seed: 85, numRuns: 60 });
});

test('no record is created for a root key that does not open the keyring', () => {
  const other = { ...keys, keyring: encrypted(randomBytes(40), randomBytes(32)) };
  expect(() => createRecord(INFO, other, plain)).toThrow('opens no keyring');
});
