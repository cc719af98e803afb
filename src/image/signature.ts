import { createPrivateKey, createPublicKey, type KeyObject, sign, verify } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { textOf, writeFileAtomically } from '../lib/index.js';
import { QuorateError, reasonOf } from '../schema/index.js';
import { readManifest } from './process/verify.js';

const MANIFEST = 'manifest.json';
/** First byte of every key in DER. */
const DER = 0x30;
/** File beside the manifest with its signatures, one per line, in base64. */
const SIGNATURES = 'manifest.sig';

/**
 * Adds a signature to an image. It signs the manifest, which holds the checksums of everything else.
 *
 * @param privateKey Ed25519, PEM or DER, as it was saved
 * @throws QuorateError `QRT-IMAGE-KEY` when it is not such a key.
 */
export async function signImage(dir: string, privateKey: string | Uint8Array): Promise<void> {
  const key = keyOf(() => createPrivateKey(keyInput(privateKey, 'pkcs8')), 'private');
  const signature = sign(null, await readFile(join(dir, MANIFEST)), key).toString('base64');
  const known = await signaturesOf(dir);
  if (known.includes(signature)) return;
  await writeFileAtomically(join(dir, SIGNATURES), `${[...known, signature].join('\n')}\n`);
}

/**
 * Asserts that the directory holds the image of this digest, and that one of the signers has signed its manifest. Without
 * signers everything is accepted. A signature alone is not enough: an older image of the same signer would pass.
 *
 * @param signers Ed25519 public keys, PEM
 * @throws QuorateError `QRT-IMAGE-OTHER`, `QRT-IMAGE-UNSIGNED`, `QRT-IMAGE-KEY`
 */
export async function assertSigned(dir: string, digest: string, signers: readonly string[]): Promise<void> {
  if (signers.length === 0) return;
  const keys = signers.map((signer) => keyOf(() => createPublicKey(keyInput(signer, 'spki')), 'public'));
  const found = readManifest(dir)?.digest ?? 'none';
  if (found !== digest) throw other(digest, found);
  const [manifest, signatures] = await Promise.all([readFile(join(dir, MANIFEST)), signaturesOf(dir)]);
  const good = signatures.some((text) => keys.some((key) => verify(null, manifest, key, Buffer.from(text, 'base64'))));
  if (good) return;
  throw new QuorateError(
    'QRT-IMAGE-UNSIGNED',
    `image ${digest} is not booted: expected a signature by one of ${keys.length} keys of the stack, received ${signatures.length} by none of them`,
    `A signer has to inspect it (\`quorate image inspect\`) and sign it: \`quorate image sign ${digest} --key FILE\`. Then deploy again.`,
  );
}

function other(expected: string, found: string): QuorateError {
  return new QuorateError(
    'QRT-IMAGE-OTHER',
    `image ${expected} was replaced by another one and is not booted: its manifest names ${found}`,
    'Find out who replaced it. `quorate image build` bakes the right one; then sign it again.',
  );
}

async function signaturesOf(dir: string): Promise<string[]> {
  const text = await readFile(join(dir, SIGNATURES), 'utf8').catch(() => '');
  return text.split('\n').filter(Boolean);
}

/** PEM, without a byte order mark or other text before it, or DER. */
function keyInput<T extends 'pkcs8' | 'spki'>(key: string | Uint8Array, type: T) {
  if (typeof key !== 'string' && key[0] === DER) return { key: Buffer.from(key), format: 'der' as const, type };
  const text = typeof key === 'string' ? key : textOf(key);
  return { key: text.slice(Math.max(0, text.indexOf('-----BEGIN'))), format: 'pem' as const };
}

function keyOf(read: () => KeyObject, half: 'private' | 'public'): KeyObject {
  let problem = 'a key of another kind';
  try {
    const key = read();
    if (key.asymmetricKeyType === 'ed25519') return key;
    problem = `a key of kind ${key.asymmetricKeyType}`;
  } catch (error) {
    problem = reasonOf(error);
  }
  throw new QuorateError(
    'QRT-IMAGE-KEY',
    `images are signed with Ed25519 keys: expected a ${half} one in PEM, received ${problem}`,
    '`openssl genpkey -algorithm ed25519 -out signer.key` generates one, `openssl pkey -in signer.key -pubout` shows its public half.',
  );
}
