// Private PGP keys that Quorate generated for the person at this workstation. They are never in a project or a store.
import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createFileExclusively, decodeText, ignoreInGit } from '../../lib/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import { generateKeyPair, type PgpKeyPair } from './key-pair.js';
import { loadOpenPgp } from './load.js';

type Variables = Readonly<Record<string, string | undefined>>;

/** A private key that decrypts shares. */
export type PersonalKey = Pick<PgpKeyPair, 'fingerprint' | 'private'>;

/** `quorate/keys` in the user's configuration directory. The XDG specification says to ignore a relative path. */
export function personalKeyDirectory(env: Variables): string {
  const config = env['XDG_CONFIG_HOME'];
  return join(config?.startsWith('/') ? config : join(env['HOME'] ?? homedir(), '.config'), 'quorate', 'keys');
}

/** The file with the private key of one of these share holders; undefined if this workstation has none. */
export function personalKeyFile(env: Variables, holders: readonly { readonly fingerprint: string }[]) {
  return holders.map(({ fingerprint }) => fileOf(env, fingerprint)).find((file) => existsSync(file));
}

/** All key files in {@link personalKeyDirectory}. */
export async function personalKeyFiles(env: Variables): Promise<readonly string[]> {
  const directory = personalKeyDirectory(env);
  const names = existsSync(directory) ? await readdir(directory) : [];
  return names.filter((name) => name.endsWith('.asc')).map((name) => join(directory, name));
}

/**
 * Generates a key pair, and stores its private key without a passphrase in a new file that only the user can read.
 *
 * @returns that file, and the armored public key
 * @throws QuorateError `QRT-PRIVATE-KEY` when the file cannot be written
 */
export async function createPersonalKey(env: Variables, name: string) {
  const pair = await generateKeyPair(name);
  const file = fileOf(env, pair.fingerprint);
  try {
    await mkdir(personalKeyDirectory(env), { recursive: true, mode: 0o700 });
    // Many keep their configuration directory in a repository.
    ignoreInGit(personalKeyDirectory(env), ['*']);
    if (!(await createFileExclusively(file, pair.private, { mode: 0o600 }))) throw new Error('it exists');
  } catch (error) {
    throw new QuorateError(
      'QRT-PRIVATE-KEY',
      `the private key cannot be written to ${file}: ${reasonOf(error)}`,
      'Set XDG_CONFIG_HOME to a writable directory outside the project.',
    );
  }
  const { readPrivateKey } = await loadOpenPgp();
  return { file, publicKey: (await readPrivateKey({ armoredKey: pair.private })).toPublic().armor() };
}

/**
 * Reads an armored private key.
 *
 * @throws QuorateError `QRT-PRIVATE-KEY` when the file has none, or the key has a passphrase
 */
export async function readPersonalKey(file: string): Promise<PersonalKey> {
  const unusable = (why: string, fix = 'Specify the private key file that `quorate init` generated, with --key.') =>
    new QuorateError('QRT-PRIVATE-KEY', `${file} ${why}`, fix);
  const bytes = await readFile(file).catch((error: unknown) => {
    throw unusable(`cannot be read: ${reasonOf(error)}`);
  });
  const armoredKey = decodeText(bytes);
  const { readPrivateKey } = await loadOpenPgp();
  // The parser's message is dropped, because it may quote the key.
  const key = await readPrivateKey({ armoredKey }).catch(() => {
    throw unusable('is not an armored private PGP key');
  });
  if (key.isDecrypted()) return { fingerprint: key.getFingerprint(), private: armoredKey };
  throw unusable(
    'has a passphrase',
    'Import it with `gpg --import`, and leave out --key: gpg then asks for the passphrase.',
  );
}

function fileOf(env: Variables, fingerprint: string): string {
  return join(personalKeyDirectory(env), `${fingerprint}.asc`);
}
