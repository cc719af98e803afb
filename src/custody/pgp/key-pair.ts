import * as z from 'zod';
import { QuorateError } from '../../schema/index.js';
import { loadOpenPgp } from './load.js';

/** A key pair of Quorate's own, as the credential store keeps it. */
export const pgpKeyPair = z.object({
  /** Hexadecimal. */
  fingerprint: z.string(),
  /** Base64 of the binary public key, the format that the engine takes. */
  public: z.string().min(1),
  /** Armored, without a passphrase. Secret. */
  private: z.string(),
});
export type PgpKeyPair = z.infer<typeof pgpKeyPair>;

/** Milliseconds by which keys are backdated: the engine rejects a key from the future, and its clock may be behind. */
const BACKDATE = 24 * 3_600_000;

/**
 * Creates a key pair and checks that its private key decrypts what was encrypted to its public key. The keys are NIST
 * P-256, because Vault before 1.21 cannot read the new format of curve25519.
 */
export async function generateKeyPair(name: string, now = Date.now()): Promise<PgpKeyPair> {
  const pgp = await loadOpenPgp();
  const { publicKey, privateKey } = await pgp.generateKey({
    type: 'ecc',
    curve: 'nistP256',
    userIDs: [{ name }],
    date: new Date(now - BACKDATE),
    format: 'object',
  });
  const message = await pgp.createMessage({ text: name });
  const sent = await pgp.encrypt({ message, encryptionKeys: publicKey, format: 'binary' });
  const read = await pgp.decrypt({
    message: await pgp.readMessage({ binaryMessage: sent }),
    decryptionKeys: privateKey,
  });
  if (read.data !== name) throw new Error('a PGP key pair that was just made does not work');
  return {
    fingerprint: publicKey.getFingerprint(),
    public: Buffer.from(publicKey.write()).toString('base64'),
    private: privateKey.armor(),
  };
}

/** Encrypts a text to a public key, in the format in which the engine returns shares. */
export async function encryptMessage(text: string, pair: Pick<PgpKeyPair, 'public'>): Promise<string> {
  const pgp = await loadOpenPgp();
  const sent = await pgp.encrypt({
    message: await pgp.createMessage({ text }),
    encryptionKeys: await pgp.readKey({ binaryKey: Uint8Array.from(Buffer.from(pair.public, 'base64')) }),
    format: 'binary',
  });
  return Buffer.from(sent).toString('base64');
}

/**
 * Decrypts a message from the engine (base64 of binary PGP). The result is a share in hexadecimal, as unsealing takes
 * it, or a root token.
 *
 * @throws QuorateError `QRT-PGP-DECRYPT`
 */
export async function decryptMessage(
  message: string,
  pair: Pick<PgpKeyPair, 'fingerprint' | 'private'>,
): Promise<string> {
  const pgp = await loadOpenPgp();
  try {
    const { data } = await pgp.decrypt({
      message: await pgp.readMessage({ binaryMessage: Uint8Array.from(Buffer.from(message, 'base64')) }),
      decryptionKeys: await pgp.readPrivateKey({ armoredKey: pair.private }),
    });
    return data;
  } catch {
    throw new QuorateError(
      'QRT-PGP-DECRYPT',
      `a message of the engine's initialization cannot be opened with the key ${pair.fingerprint}`,
      'It was encrypted to another key, or is damaged. Compare the fingerprint with the recipients that custody lists.',
    );
  }
}
