// Decrypts the keys in a snapshot's storage as an engine does when it unseals (docs/engine-notes.md).
import { createCipheriv, createDecipheriv, createHash, randomBytes } from 'node:crypto';
import { encodeField, field, varint } from './protobuf.js';

/** Storage entries. The seal encrypts the first two, and the root key the third. */
export const KEY_ENTRIES = {
  rootKey: 'core/hsm/barrier-unseal-keys',
  recoveryKey: 'core/recovery-key',
  keyring: 'core/keyring',
} as const;

/** The values of {@link KEY_ENTRIES}, all encrypted. */
export type SealedKeys = Readonly<Record<keyof typeof KEY_ENTRIES, Buffer | undefined>>;

/** What a seal has encrypted. */
export interface SealedValue {
  /** Empty with the Shamir seal. */
  readonly keyId: string;
  /** Nonce, ciphertext and tag of AES-GCM, if the seal is Shamir, static or a peer seal. */
  readonly content: Buffer;
}

const NONCE_BYTES = 12;
const TAG_BYTES = 16;
/** Protobuf tags in go-kms-wrapping's `BlobInfo`, and in its `KeyInfo`. */
const TAGS = { ciphertext: 0x0a, iv: 0x12, keyInfo: 0x2a, keyId: 0x1a };

/** Undefined for a missing entry, or one in an unknown format. */
export function sealedValue(entry: Buffer | undefined): SealedValue | undefined {
  const fields = fieldsOf(entry);
  const ciphertext = fields.get(TAGS.ciphertext);
  if (ciphertext === undefined) return undefined;
  const [, keyId, ofTransit] = /^vault:([^:]+):(.+)$/.exec(ciphertext.toString('latin1')) ?? [];
  if (keyId && ofTransit) return { keyId, content: Buffer.from(ofTransit, 'base64') };
  return {
    keyId: fieldsOf(fields.get(TAGS.keyInfo)).get(TAGS.keyId)?.toString('utf8') ?? '',
    content: Buffer.concat([fields.get(TAGS.iv) ?? Buffer.alloc(0), ciphertext]),
  };
}

/** Decrypts the `content` of a {@link SealedValue}; undefined unless this key encrypted it. */
export function decrypted(content: Buffer, key: Uint8Array, associated = ''): Buffer | undefined {
  try {
    const cipher = createDecipheriv('aes-256-gcm', key, content.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
    cipher.setAAD(Buffer.from(associated)).setAuthTag(content.subarray(-TAG_BYTES));
    return Buffer.concat([cipher.update(content.subarray(NONCE_BYTES, -TAG_BYTES)), cipher.final()]);
  } catch {
    return undefined;
  }
}

/** The reverse of {@link decrypted}, with a random nonce. */
export function encrypted(plain: Uint8Array, key: Uint8Array): Buffer {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv('aes-256-gcm', key, nonce);
  return Buffer.concat([nonce, cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

/** The entry of a Shamir seal with this `content`. */
export function shamirEntry(content: Buffer): Buffer {
  return Buffer.concat([encodeField(TAGS.ciphertext, content), encodeField(TAGS.keyInfo, Buffer.alloc(0))]);
}

/** Changes with the root key, the recovery key and the seal's key. */
export function digestOfKeys({ rootKey, recoveryKey }: SealedKeys): string {
  const sums = [rootKey, recoveryKey].map((entry) =>
    createHash('sha256')
      .update(entry ?? '')
      .digest('hex'),
  );
  return sums.join(':');
}

/** The keyring's entry begins with the number of a key and the version of its format. */
const HEADER_BYTES = 5;

/** Whether this key of the seal decrypts the root key, and the root key the keyring, which encrypts all data. */
export function opensKeyring({ rootKey, keyring }: SealedKeys, sealKey: Uint8Array): boolean {
  const sealed = sealedValue(rootKey);
  // The shares of a cluster from before Vault 1.3 are those of the root key itself.
  const root = sealed ? firstKeyIn(decrypted(sealed.content, sealKey)) : sealKey;
  return !!root && !!keyring && decrypted(keyring.subarray(HEADER_BYTES), root, KEY_ENTRIES.keyring) !== undefined;
}

/** Reads a JSON array of base64 without the parser, whose errors would quote the key. */
function firstKeyIn(list: Buffer | undefined): Buffer | undefined {
  const key = list && /^\["([^"]+)"/.exec(list.toString('latin1'))?.[1];
  return key ? Buffer.from(key, 'base64') : undefined;
}

const WIRE_TYPE = 0b111;

/** The fields of a message by their tags, without its numbers. */
function fieldsOf(message: Buffer = Buffer.alloc(0)): ReadonlyMap<number, Buffer> {
  const fields = new Map<number, Buffer>();
  for (let at = 0; at < message.length; ) {
    const tag = message.readUInt8(at);
    const next = (tag & WIRE_TYPE) === 0 ? varint(message, at + 1) : field(message, at, tag);
    if (next === null) break;
    if ('bytes' in next) fields.set(tag, next.bytes);
    at = next.end;
  }
  return fields;
}
