// An expired PGP key still decrypts, but neither the engines nor OpenPGP.js encrypt to it.
import type { Key } from 'openpgp';
import { loadOpenPgp } from './load.js';

/** The key, or its subkey, to which messages are encrypted now; after the expiry, the one that was used last. */
export async function encryptionKeyOf(key: Key, now: Date) {
  return await key
    .getEncryptionKey(undefined, now)
    .catch(() => key.getEncryptionKey(undefined, null))
    .catch(() => undefined);
}

/** From when on nothing is encrypted to the key; null if it does not expire. */
export async function expiryOf(key: Key, now: Date): Promise<Date | null> {
  const parts = [key, await encryptionKeyOf(key, now)];
  const dates = await Promise.all(parts.map((part) => part?.getExpirationTime().catch(() => null)));
  const times = dates.flatMap((date) => (date instanceof Date ? date.getTime() : []));
  return times.length === 0 ? null : new Date(Math.min(...times));
}

/**
 * A public key without an expiry, whose messages only the owner of the given one can decrypt: a throwaway primary key
 * certifies the owner's encryption key as its subkey. That needs no signature by the owner (RFC 9580, section 5.2.1.8).
 */
export async function withoutExpiry(key: Key, now: Date): Promise<Key> {
  const pgp = await loadOpenPgp();
  const owned = await encryptionKeyOf(key, now);
  if (owned === undefined) throw new Error('the key has no subkey for encryption');
  const subkey = new pgp.PublicSubkeyPacket();
  await subkey.read(owned.keyPacket.write());
  const { privateKey: primary } = await pgp.generateKey({
    type: 'ecc',
    curve: 'nistP256',
    userIDs: [{ name: 'Quorate throwaway' }],
    subkeys: [],
    date: subkey.created,
    config: { v6Keys: subkey.version === 6 },
    format: 'object',
  });
  const binding = Object.assign(new pgp.SignaturePacket(), {
    signatureType: pgp.enums.signature.subkeyBinding,
    publicKeyAlgorithm: primary.keyPacket.algorithm,
    hashAlgorithm: pgp.enums.hash.sha256,
    keyFlags: Uint8Array.of(pgp.enums.keyFlags.encryptCommunication | pgp.enums.keyFlags.encryptStorage),
  });
  // The library's declaration of this method allows only documents, and omits the configuration.
  const signed = { key: primary.keyPacket, bind: subkey };
  await Reflect.apply(binding.sign, binding, [primary.keyPacket, signed, subkey.created, false, pgp.config]);
  const packets = primary.toPublic().toPacketList();
  packets.push(subkey, binding);
  return await pgp.readKey({ binaryKey: packets.write() });
}
