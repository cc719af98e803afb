import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { generationsIn, peerKeysIn } from '../../../src/snapshots/index.js';
import { dir } from '../../support/agent/directory.js';

const FINGERPRINT = '0123456789abcdef';
/** What zlib unpacks at a time. */
const CHUNK = 16 * 1024;

function archiveOf(content: string): string {
  const file = join(dir(), 'snapshot');
  writeFileSync(file, gzipSync(content));
  return file;
}

test('the keys of a snapshot from within a rotation are both found, also across two chunks', async () => {
  const content = `${' '.repeat(CHUNK - 2)}g12-${FINGERPRINT}2${' '.repeat(CHUNK)}g13-${FINGERPRINT}`;
  expect(await generationsIn(archiveOf(content), FINGERPRINT)).toEqual({ storage: 12, sums: 13 });
});

test('a snapshot of another peer seal is refused', async () => {
  const found = generationsIn(archiveOf(`g1-${'f'.repeat(16)}`), FINGERPRINT);
  await expect(found).rejects.toMatchObject({ code: 'QRT-SNAPSHOT-OTHER-SEAL' });
});

test('a snapshot from within the replacement of the master key has a key of each', async () => {
  const next = 'a'.repeat(16);
  const archive = archiveOf(`auth/g7-${'f'.repeat(16)} g2-${FINGERPRINT} g3-${next}`);
  expect(await peerKeysIn(archive, [next, FINGERPRINT])).toEqual({
    storage: { fingerprint: FINGERPRINT, generation: 2 },
    sums: { fingerprint: next, generation: 3 },
  });
});
