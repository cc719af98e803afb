import type { Key } from 'openpgp';
import { QuorateError } from '../../schema/index.js';
import { encryptionKeyOf, expiryOf, withoutExpiry } from './expiry.js';
import { keyBlocks } from './key-blocks.js';
import { loadOpenPgp } from './load.js';

/** Why a key cannot be used for a share holder. */
export type KeyFault =
  | { readonly fault: 'empty' | 'garbage' | 'private' | 'revoked' | 'no-encryption-key' | 'trial' }
  | { readonly fault: 'several'; readonly count: number }
  | { readonly fault: 'duplicate'; readonly of: string }
  | { readonly fault: 'expired' | 'future'; readonly when: Date }
  | { readonly fault: 'algorithm'; readonly algorithm: string };

const ASK = 'Ask its owner for a new export of the public key (gpg --export --armor) and run the command again.';

/** A share holder's key as given in the stack: the content of a key file, armored or binary, or base64 of it. */
export interface RecipientInput {
  /** Name for messages: a file name or a person. */
  readonly name: string;
  readonly key: string | Uint8Array;
}

/** What the engine that encrypts the shares can read. */
interface RecipientEngine {
  readonly modernPgpKeys: boolean;
}

/** A share holder whose key was verified to work by encrypting to it. */
export interface Recipient {
  readonly name: string;
  /** Hexadecimal. */
  readonly fingerprint: string;
  /** Base64 of a binary public key that encrypts to the holder, the format that the engine takes. */
  readonly key: string;
}

/**
 * Encryption keys that the engine's OpenPGP library is known to accept. Other keys are refused: a cluster whose shares
 * nobody can decrypt is lost.
 */
const ALGORITHMS: readonly string[] = ['rsaEncryptSign', 'rsaEncrypt'];
/** Key types of RFC 9580, which only newer engines read. */
const MODERN_ALGORITHMS: readonly string[] = ['x25519'];
const CURVES: readonly string[] = ['curve25519Legacy', 'nistP256', 'nistP384', 'nistP521'];

/**
 * Reads the share holders' keys and encrypts to each of them once. An engine that gets a key to which it cannot encrypt
 * may initialize the cluster anyway, and then nobody has its keys.
 *
 * @param mayHaveExpired whether the key with this fingerprint is used after its expiry. @default no
 * @throws QuorateError `QRT-PGP-KEY` naming the share holder.
 */
export async function parseRecipients(
  engine: RecipientEngine,
  inputs: readonly RecipientInput[],
  now = new Date(),
  mayHaveExpired: (fingerprint: string) => boolean = () => false,
): Promise<Recipient[]> {
  const recipients: Recipient[] = [];
  for (const { name, key } of inputs) {
    const recipient = await parseRecipient({ name, key }, engine, now, mayHaveExpired);
    const twin = recipients.find(({ fingerprint }) => fingerprint === recipient.fingerprint);
    if (twin) throw keyError(name, { fault: 'duplicate', of: twin.name });
    recipients.push(recipient);
  }
  return recipients;
}

/** When a share holder's key expires; null if it does not, or cannot be read. */
export async function expiryOfKey(input: RecipientInput['key']): Promise<Date | null> {
  const key = await readSinglePublicKey(input);
  return 'fault' in key ? null : await expiryOf(key, new Date());
}

async function parseRecipient(
  { name, key: input }: RecipientInput,
  engine: RecipientEngine,
  now: Date,
  mayHaveExpired: (fingerprint: string) => boolean,
): Promise<Recipient> {
  const key = await readSinglePublicKey(input);
  if ('fault' in key) throw keyError(name, key);
  const fault = await faultOf(key, engine, now);
  if (fault) throw keyError(name, fault);
  const [fingerprint, expiry] = [key.getFingerprint(), await expiryOf(key, now)];
  const isExpired = expiry !== null && expiry <= now;
  if (isExpired && !mayHaveExpired(fingerprint)) throw keyError(name, { fault: 'expired', when: expiry });
  const usable = isExpired ? await withoutExpiry(key, now) : key;
  if (!(await canEncrypt(usable, now))) throw keyError(name, { fault: 'trial' });
  return { name, fingerprint, key: Buffer.from(usable.write()).toString('base64') };
}

async function faultOf(key: Key, { modernPgpKeys }: RecipientEngine, now: Date): Promise<KeyFault | undefined> {
  if (await key.isRevoked(undefined, undefined, now).catch(() => false)) return { fault: 'revoked' };
  if (key.getCreationTime() > now) return { fault: 'future', when: key.getCreationTime() };
  const encryption = await encryptionKeyOf(key, now);
  if (encryption === undefined) return { fault: 'no-encryption-key' };
  const { algorithm, curve } = encryption.getAlgorithmInfo();
  const modern = key.keyPacket.version > 4 || MODERN_ALGORITHMS.includes(algorithm);
  if (modern && modernPgpKeys) return undefined;
  if (modern || (!ALGORITHMS.includes(algorithm) && !CURVES.includes(curve ?? '')))
    return { fault: 'algorithm', algorithm };
  return undefined;
}

/** Reads exactly one public key from armored text, binary, or base64 of binary. */
async function readSinglePublicKey(input: string | Uint8Array): Promise<Key | KeyFault> {
  if ((typeof input === 'string' ? input.trim() : input).length === 0) return { fault: 'empty' };
  const { readKeys } = await loadOpenPgp();
  let keys: Key[];
  try {
    keys = (await Promise.all(keyBlocks(input).map((binaryKeys) => readKeys({ binaryKeys })))).flat();
  } catch {
    // The parser's message is dropped, because it may quote the key.
    return { fault: 'garbage' };
  }
  const [key, ...more] = keys;
  if (key === undefined) return { fault: 'garbage' };
  if (more.length > 0) return { fault: 'several', count: keys.length };
  return key.isPrivate() ? { fault: 'private' } : key;
}

/** Encrypts a test message to the key, as the engine will encrypt a share. */
async function canEncrypt(key: Key, now: Date): Promise<boolean> {
  const { createMessage, encrypt } = await loadOpenPgp();
  const message = await createMessage({ text: 'trial' });
  const sent = encrypt({ message, encryptionKeys: key, date: now, format: 'binary' });
  return sent.then((bytes) => bytes.length > 0).catch(() => false);
}

function explain(fault: KeyFault): [reason: string, fix: string] {
  switch (fault.fault) {
    case 'empty':
      return ['is empty', ASK];
    case 'garbage':
      return ['is not an OpenPGP key, armored or binary', ASK];
    case 'private':
      return [
        'is a private key; only public keys belong here',
        'Remove it from here, and treat it as leaked if others could read it. Export the public half (gpg --export --armor).',
      ];
    case 'several':
      return [`is a ring of ${fault.count} keys; expected one`, 'Give each recipient a file with one key.'];
    case 'duplicate':
      return [
        `is the same key as that of ${fault.of}`,
        'Give every recipient a key of their own: one person, one share.',
      ];
    case 'revoked':
      return ['is revoked', ASK];
    case 'expired':
      return [`has expired on ${fault.when.toISOString().slice(0, 10)}`, ASK];
    case 'future':
      return [`is valid only from ${fault.when.toISOString()}`, `Check the clock of this machine. ${ASK}`];
    case 'no-encryption-key':
      return ['has no valid subkey for encryption', ASK];
    case 'algorithm':
      return [
        `encrypts with ${fault.algorithm}, which this engine version is not known to accept; expected RSA, a NIST curve or curve25519 in its old form (GnuPG generates that one)`,
        'Ask its owner for such an encryption subkey.',
      ];
    case 'trial':
      return ['failed a test encryption', ASK];
  }
}

/** Error that refuses a share holder's key. It names the holder and never quotes the key. */
function keyError(recipient: string, fault: KeyFault): QuorateError {
  const [reason, fix] = explain(fault);
  return new QuorateError(
    'QRT-PGP-KEY',
    `the PGP key of ${recipient} ${reason}; nothing was initialized, because its share would be lost`,
    fix,
  );
}
