// Recovery records: the root key under the recovery key, as a migration to the Shamir seal would store it (decision 085).
import type { RecoveryRecord } from '../protocol/index.js';
import type { ArchiveInfo } from './verify/archive.js';
import { encrypted, opensKeyring, type SealedKeys, shamirEntry } from './verify/sealed-keys.js';

/**
 * @param plain what the seal has encrypted in the entries of this snapshot. Secret.
 * @throws Error unless the record opens the snapshot's keyring
 */
export function createRecord(
  { shares: generation, seal }: Pick<ArchiveInfo, 'shares' | 'seal'>,
  keys: SealedKeys,
  plain: { readonly rootKey: Buffer; readonly recoveryKey: Buffer },
): RecoveryRecord {
  if (generation === null || seal === null) throw new Error('the snapshot does not describe its recovery shares');
  const root_key = encrypted(plain.rootKey, plain.recoveryKey).toString('base64');
  const record = { root_key, generation, shares: seal.shares, threshold: seal.threshold };
  if (!opensKeyring(withRecord(keys, record), plain.recoveryKey)) throw new Error('the root key opens no keyring');
  return record;
}

/** The entries as they are with the Shamir seal, whose unseal key is the record's recovery key. */
export function withRecord({ keyring }: SealedKeys, { root_key }: RecoveryRecord): SealedKeys & { rootKey: Buffer } {
  return { keyring, rootKey: shamirEntry(Buffer.from(root_key, 'base64')), recoveryKey: undefined };
}
