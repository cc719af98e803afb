import { generateKey } from 'openpgp';
import type { PgpKeyPair } from '../../../src/custody/index.js';

type Options = Partial<Parameters<typeof generateKey>[0]>;

/** A PGP key pair as share holders may have it. */
export async function foreignPair(options: Options): Promise<PgpKeyPair> {
  const userIDs = [{ name: 'Recipient' }];
  const { publicKey, privateKey } = await generateKey({ userIDs, ...options, format: 'object' });
  return {
    fingerprint: publicKey.getFingerprint(),
    public: Buffer.from(publicKey.write()).toString('base64'),
    private: privateKey.armor(),
  };
}
