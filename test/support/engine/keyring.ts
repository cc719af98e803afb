// Decrypts a snapshot without an engine, to show which keys open it.
import { createDecipheriv } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { extract } from 'tar-stream';

type Storage = ReadonlyMap<string, Buffer>;

/** The entries of a snapshot file, as they are stored. */
export async function storageOf(file: string): Promise<Storage> {
  const tar = extract();
  tar.end(gunzipSync(readFileSync(file)));
  const entries = new Map<string, Buffer>();
  for await (const member of tar) {
    let rest: Buffer = await buffer(member);
    while (member.header.name === 'state.bin' && rest.length > 0) {
      const [entry, after] = delimited(rest);
      const [key, value] = delimited(entry.subarray(1));
      entries.set(key.toString(), delimited(value.subarray(1))[0]);
      rest = after;
    }
  }
  return entries;
}

/** Splits off a protobuf value that begins with its length. */
function delimited(bytes: Buffer): [Buffer, Buffer] {
  const start = bytes.findIndex((byte) => byte < 0x80) + 1;
  const end = start + bytes.subarray(0, start).reduceRight((sum, byte) => sum * 0x80 + (byte & 0x7f), 0);
  return [bytes.subarray(start, end), bytes.subarray(end)];
}

/** AES-GCM, with the nonce first and the tag last. Undefined with a wrong key. */
function decrypt(key: string, sealed: Buffer, path = ''): Buffer | undefined {
  try {
    const cipher = createDecipheriv('aes-256-gcm', Buffer.from(key, 'base64'), sealed.subarray(0, 12));
    cipher.setAAD(Buffer.from(path)).setAuthTag(sealed.subarray(-16));
    return Buffer.concat([cipher.update(sealed.subarray(12, -16)), cipher.final()]);
  } catch {
    return undefined;
  }
}

/** The root key, if this key of a Shamir, static or peer seal unwraps it. All keys are in base64. */
export function rootKeyIn(storage: Storage, sealKey: string): string | undefined {
  const [ciphertext, rest] = delimited(Buffer.from(storage.get('core/hsm/barrier-unseal-keys') ?? []).subarray(1));
  const nonce = rest[0] === 0x12 ? [delimited(rest.subarray(1))[0]] : [];
  const transit = /^vault:[^:]+:(.+)/.exec(ciphertext.toString())?.[1];
  const plain = decrypt(sealKey, transit ? Buffer.from(transit, 'base64') : Buffer.concat([...nonce, ciphertext]));
  return plain && JSON.parse(plain.toString())[0];
}

/** An entry begins with the number of its key and a version. */
function entryIn(storage: Storage, path: string, key: string): Buffer | undefined {
  return decrypt(key, Buffer.from(storage.get(path) ?? []).subarray(5), path);
}

export const opensKeyring = (storage: Storage, key: string) => entryIn(storage, 'core/keyring', key) !== undefined;

/** These keys, and all keys to which they lead through any entry of the engine's core. */
export function reachableKeys(storage: Storage, known: readonly string[]): string[] {
  const keys = new Set(known);
  const paths = [...storage.keys()].filter((path) => path.startsWith('core/'));
  // A set also visits what is added meanwhile.
  for (const key of keys) {
    keys.add(rootKeyIn(storage, key) ?? key);
    for (const plain of paths.flatMap((path) => entryIn(storage, path, key) ?? [])) {
      if (plain.length === 32) keys.add(plain.toString('base64'));
      for (const [found] of plain.toString().matchAll(/(?<=")[\w+/]{43}=(?=")/g)) keys.add(found);
    }
  }
  return [...keys];
}
