import { hasCode, QuorateError, reasonOf } from '../../schema/index.js';
import { keyBlocks } from './key-blocks.js';
import { type ExportedKey, keysIn, UnsupportedKey } from './packets.js';

/** A share holder, as described by the file with the holder's key. */
export interface Holder {
  /** The key's first user id, such as `Alice <alice@example.com>`; the file name if the key has none. */
  readonly name: string;
  /** Hexadecimal. */
  readonly fingerprint: string;
  /** Armored public key. */
  readonly key: string;
}

/** A file from the directory of share holders' keys. */
export interface KeyFile {
  readonly name: string;
  readonly content: Uint8Array;
}

/**
 * Reads the share holders from these files, in the order of the files. Accepts every format in which keys are exported
 * or mailed. The text of a file that is a single armored key is kept byte for byte.
 *
 * This does not check whether a key can be encrypted to, because a running cluster needs that no more. The deploy that
 * initializes a cluster checks it.
 *
 * @throws QuorateError `QRT-HOLDER-FILE` naming a file that has no key, a private key, or a key that another file has
 *   too.
 */
export function holdersIn(files: readonly KeyFile[]): Holder[] {
  const found: { file: string; holder: Holder }[] = [];
  for (const { name, content } of files) {
    for (const holder of holdersOf(name, content)) {
      const twin = found.find(({ holder: { fingerprint } }) => fingerprint === holder.fingerprint);
      if (twin) throw refused(name, `holds the key of ${holder.name}, which ${twin.file} holds too`, ONCE);
      found.push({ file: name, holder });
    }
  }
  return found.map(({ holder }) => holder);
}

/** Name and fingerprint of a key in the stack; undefined if the key is unreadable, which the first deploy refuses. */
export function nameOfKey(armored: string): Omit<Holder, 'key'> | undefined {
  try {
    const [key] = keyBlocks(armored).flatMap(keysIn);
    return key && { name: key.userId ?? 'nobody named', fingerprint: key.fingerprint };
  } catch {
    return undefined;
  }
}

function holdersOf(file: string, content: Uint8Array): Holder[] {
  if (content.length === 0) throw refused(file, 'is empty', EXPORT);
  const keys = readKeys(file, content);
  if (keys.length === 0) throw refused(file, 'holds no PGP key', `${EXPORT} ${STRAY}`);
  if (keys.some(({ isPrivate }) => isPrivate)) throw refused(file, 'holds a private key', PRIVATE);
  const text = Buffer.from(content).toString('utf8');
  const isPlain = keys.length === 1 && isOneBlock(text);
  return keys.map(({ userId = file, fingerprint, bytes }) => ({
    name: userId,
    fingerprint,
    key: isPlain ? text : armored(bytes),
  }));
}

function readKeys(file: string, content: Uint8Array): ExportedKey[] {
  try {
    return keyBlocks(content).flatMap(keysIn);
  } catch (error) {
    if (hasCode(error, 'QRT-ENCODING')) throw refused(file, `holds no PGP key: ${error.message}`, `${EXPORT} ${STRAY}`);
    if (error instanceof UnsupportedKey)
      throw refused(file, `holds a key of ${error.message}, which the engines cannot read`, OTHER_TYPE);
    throw refused(file, `holds a key that is damaged: ${reasonOf(error)}`, EXPORT);
  }
}

/** Whether the text is one armored key and nothing else. Such a text is not changed, so Terraform sees no change. */
function isOneBlock(text: string): boolean {
  return /^-----BEGIN PGP[^>|]*-----END PGP [A-Z ]+-----$/.test(text.trim()) && text.split('-----BEGIN').length === 2;
}

function armored(bytes: Uint8Array): string {
  const lines = Buffer.from(bytes)
    .toString('base64')
    .replaceAll(/.{64}(?=.)/g, '$&\n');
  return `-----BEGIN PGP PUBLIC KEY BLOCK-----\n\n${lines}\n-----END PGP PUBLIC KEY BLOCK-----\n`;
}

const STRAY = 'If it does not belong to a share holder, remove it.';
const EXPORT = 'Expected the output of `gpg --export --armor NAME`, with or without --armor.';
const OTHER_TYPE = 'GnuPG uses that version for Ed448 and Curve448. Ask its owner for an RSA or Curve25519 key.';
const ONCE = 'One person holds one share: remove one of the files.';
const PRIVATE =
  'Remove it, and treat it as leaked if others could read it. Its owner exports the public half: gpg --export --armor NAME.';

function refused(file: string, reason: string, fix: string): QuorateError {
  return new QuorateError('QRT-HOLDER-FILE', `${file} ${reason}; no share holder is skipped silently`, fix);
}
