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
  const dir = mkdtempSync(join(tmpdir(), 'quorate-signed-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  writeFileSync(join(dir, 'manifest.json'), manifest(digest));
  return dir;
}

it('an image needs no signature unless the stack names signers', async () => {
  await expect(assertSigned(image(), DIGEST, [])).resolves.toBeUndefined();
});

it('an image needs a signature by one of the signers in the stack: no other one counts', async () => {
  const [alice, bob, mallory] = [keys(), keys(), keys()];
  const dir = image();
  const asked = [alice.publicKey, bob.publicKey];
  await expect(assertSigned(dir, DIGEST, asked)).rejects.toMatchObject({ code: 'QRT-IMAGE-UNSIGNED' });
  await signImage(dir, mallory.privateKey);
  await expect(assertSigned(dir, DIGEST, asked)).rejects.toMatchObject({
    code: 'QRT-IMAGE-UNSIGNED',
    message: expect.stringContaining('received 1 by none of them'),
    fix: expect.stringContaining(`quorate image sign ${DIGEST}`),
  });
  await signImage(dir, bob.privateKey);
  await expect(assertSigned(dir, DIGEST, asked)).resolves.toBeUndefined();
});

it('a signature is only valid for the manifest that was signed', async () => {
  const { publicKey, privateKey } = keys();
  const dir = image();
  await signImage(dir, privateKey);
  writeFileSync(join(dir, 'manifest.json'), manifest(DIGEST, { more: 'x' }));
  await expect(assertSigned(dir, DIGEST, [publicKey])).rejects.toMatchObject({ code: 'QRT-IMAGE-UNSIGNED' });
});

it('an older image is refused in the place of another one, although it is signed', async () => {
  const { publicKey, privateKey } = keys();
  const older = `sha256:${'b'.repeat(64)}`;
  const dir = image(older);
  await signImage(dir, privateKey);
  await expect(assertSigned(dir, older, [publicKey])).resolves.toBeUndefined();
  await expect(assertSigned(dir, DIGEST, [publicKey])).rejects.toMatchObject({
    code: 'QRT-IMAGE-OTHER',
    message: expect.stringContaining(`its manifest names ${older}`),
  });
});

it('images are signed and checked with Ed25519 keys only', async () => {
  const dir = image();
  await expect(signImage(dir, 'no key')).rejects.toMatchObject({ code: 'QRT-IMAGE-KEY' });
  await expect(signImage(dir, keys('x25519').privateKey)).rejects.toMatchObject({
    code: 'QRT-IMAGE-KEY',
    message: expect.stringContaining('a key of kind x25519'),
  });
  await expect(assertSigned(dir, DIGEST, ['no key'])).rejects.toMatchObject({ code: 'QRT-IMAGE-KEY' });
});
