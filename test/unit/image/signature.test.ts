import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { assertSigned, signImage } from '../../../src/image/index.js';

const DIGEST = `sha256:${'a'.repeat(64)}`;
const keys = (kind: 'ed25519' | 'x25519' = 'ed25519') =>
  generateKeyPairSync(kind as 'ed25519', {
    publicKeyEncoding: { type: 'spki', format: 'pem' },
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
  });

const manifest = (digest: string, files: Record<string, string> = {}) =>
  JSON.stringify({
    schema: 1,
    digest,
    form: 'machine',
    engine: { name: 'vault', version: '1.21.1', sha256: 'x', source: 'test', file: 'vault' },
    agent: { file: 'agent.cjs', sha256: 'x' },
    files,
  });

function image(digest = DIGEST): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-signed-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'manifest.json'), manifest(digest));
  return folder;
}

it('an image needs no signature unless the stack names signers', async () => {
  await expect(assertSigned(image(), DIGEST, [])).resolves.toBeUndefined();
});

it('an image needs a signature by one of the signers in the stack: no other one counts', async () => {
  const [alice, bob, mallory] = [keys(), keys(), keys()];
  const folder = image();
  const asked = [alice.publicKey, bob.publicKey];
  await expect(assertSigned(folder, DIGEST, asked)).rejects.toMatchObject({ code: 'QRT-IMAGE-UNSIGNED' });
  await signImage(folder, mallory.privateKey);
  await expect(assertSigned(folder, DIGEST, asked)).rejects.toMatchObject({
    code: 'QRT-IMAGE-UNSIGNED',
    message: expect.stringContaining('received 1 by none of them'),
    cure: expect.stringContaining(`quorate image sign ${DIGEST}`),
  });
  await signImage(folder, bob.privateKey);
  await expect(assertSigned(folder, DIGEST, asked)).resolves.toBeUndefined();
});

it('a signature is only valid for the manifest that was signed', async () => {
  const { publicKey, privateKey } = keys();
  const folder = image();
  await signImage(folder, privateKey);
  writeFileSync(join(folder, 'manifest.json'), manifest(DIGEST, { more: 'x' }));
  await expect(assertSigned(folder, DIGEST, [publicKey])).rejects.toMatchObject({ code: 'QRT-IMAGE-UNSIGNED' });
});

it('an older image is refused in the place of another one, although it is signed', async () => {
  const { publicKey, privateKey } = keys();
  const older = `sha256:${'b'.repeat(64)}`;
  const folder = image(older);
  await signImage(folder, privateKey);
  await expect(assertSigned(folder, older, [publicKey])).resolves.toBeUndefined();
  await expect(assertSigned(folder, DIGEST, [publicKey])).rejects.toMatchObject({
    code: 'QRT-IMAGE-OTHER',
    message: expect.stringContaining(`its manifest names ${older}`),
  });
});

it('images are signed and checked with Ed25519 keys only', async () => {
  const folder = image();
  await expect(signImage(folder, 'no key')).rejects.toMatchObject({ code: 'QRT-IMAGE-KEY' });
  await expect(signImage(folder, keys('x25519').privateKey)).rejects.toMatchObject({
    code: 'QRT-IMAGE-KEY',
    message: expect.stringContaining('a key of kind x25519'),
  });
  await expect(assertSigned(folder, DIGEST, ['no key'])).rejects.toMatchObject({ code: 'QRT-IMAGE-KEY' });
});
