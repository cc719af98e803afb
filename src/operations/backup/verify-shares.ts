// Checks shares against a snapshot file by decrypting its keys in memory: without store, cluster, engine or network.
import { createReadStream } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { basename } from 'node:path';
import * as z from 'zod';
import { findKey, findKeyInShares, type MasterKey } from '../../custody/index.js';
import { textOf } from '../../lib/index.js';
import {
  hasCode,
  needsKeyService,
  QuorateError,
  type RecoveryRecord,
  type SealKey,
  sealKey,
  visible,
} from '../../schema/index.js';
import {
  type ArchiveInfo,
  createRecord,
  decrypted,
  opensKeyring,
  readArchive,
  type SealedKeys,
  sealedValue,
  withRecord,
} from '../../snapshots/index.js';

const KEEP_RUNNING = 'If the cluster still runs, stop and restart no node until this check passes.';
const PEER_KEY_ID = /^g(\d+)-([0-9a-f]{16})$/;

/** An intact snapshot that opens without a key service. */
export interface SealedSnapshot {
  readonly path: string;
  readonly index: number;
  readonly info: ArchiveInfo;
  /** With a recovery record, it opens as one of the Shamir seal. */
  readonly seal: 'shamir' | 'peers' | 'static';
  readonly record?: RecoveryRecord;
  /** Of the unseal or recovery shares. */
  readonly threshold: number;
  /** Of the peer seal's master key; null with another seal. */
  readonly fingerprint: string | null;
  readonly keys: SealedKeys;
  /** Secret; empty unless the seal is static. */
  readonly staticKeys: readonly SealKey[];
}

/**
 * Verifies a snapshot's checksums, and finds out what opens it.
 *
 * @param sealKeyFile a copy of the store's `working/keys/seal`, or its content, for a static seal
 * @param record for a seal of a key service. @default none
 * @throws QuorateError `QRT-SNAPSHOT-MISSING`, `QRT-SNAPSHOT-BROKEN`, `QRT-SNAPSHOT-OTHER-SEAL`, `QRT-SECRETS-UNSAVED`
 */
export async function readSealedSnapshot(
  path: string,
  sealKeyFile?: string | Buffer,
  record?: RecoveryRecord,
): Promise<SealedSnapshot> {
  const another = `Specify a file from \`quorate snapshot pull\` or \`bao operator raft snapshot save\`. ${KEEP_RUNNING}`;
  if (!(await stat(path).catch(() => null))?.isFile())
    throw new QuorateError('QRT-SNAPSHOT-MISSING', `there is no file ${path}`, another);
  const { info, keys } = await readArchive(createReadStream(path)).catch((cause: unknown) => {
    throw hasCode(cause, 'QRT-SNAPSHOT-BROKEN')
      ? new QuorateError(cause.code, cause.message, another, { cause })
      : cause;
  });
  if (!info.seal || !keys.keyring)
    throw new QuorateError('QRT-SNAPSHOT-BROKEN', `${path} has no keyring, or no configuration of a seal`, another);
  if (info.unreadable.length > 0) throw incomplete(path, info.unreadable.length);
  const { type, threshold } = info.seal;
  const fingerprint = PEER_KEY_ID.exec(sealedValue(keys.rootKey)?.keyId ?? '')?.[2] ?? null;
  const found = { path, index: info.index, info, threshold, fingerprint, keys, staticKeys: [] };
  if (fingerprint !== null) return { ...found, seal: 'peers' };
  if (type === 'shamir') return { ...found, seal: type };
  if (type === 'static') return { ...found, seal: type, staticKeys: await readStaticKeys(path, sealKeyFile) };
  if (record && needsKeyService(type)) return openedBy({ ...found, seal: 'shamir' }, record);
  throw otherSeal(
    `${basename(path)} is sealed by ${visible(type)}, so its recovery shares cannot be checked without that key service`,
    'Keep its manifest ID.json next to it, if that has a recovery record. Otherwise run `quorate rehearse --snapshot FILE --config SEAL.hcl --shares -` with the seal stanza, or check an escrow snapshot.',
  );
}

/** The snapshot as a recovery record opens it, which may be that of another snapshot with the same root key. */
export function openedBy(snapshot: SealedSnapshot, record: RecoveryRecord): SealedSnapshot {
  return { ...snapshot, record, threshold: record.threshold, keys: withRecord(snapshot.keys, record) };
}

/** The recovery record of a snapshot with a peer seal or a static seal. @param given as {@link verifyShares} accepts them */
export async function recordOf(snapshot: SealedSnapshot, given: readonly string[]): Promise<RecoveryRecord> {
  return createRecord(snapshot.info, snapshot.keys, (await openAutoSeal(snapshot, given)).plain);
}

/** The same without shares. @param master of its peer seal; undefined for a static seal */
export function recordWithKey(snapshot: SealedSnapshot, master: MasterKey | undefined): RecoveryRecord {
  return createRecord(snapshot.info, snapshot.keys, decryptKeys(snapshot, master));
}

/** How many different shares of each kind were given. All of them are right. */
export interface VerifiedShares {
  /** Unseal or recovery shares. */
  readonly shares: number;
  readonly seal_shares: number;
}

/**
 * Checks that the shares decrypt the snapshot's keyring and, with an auto-seal, reconstruct its recovery key. Shares
 * beyond the threshold have to be right too, because a restore may pick any of them.
 *
 * @param given hexadecimal, different, and of both kinds in any order
 * @throws QuorateError `QRT-WRONG-SHARE` or `QRT-SNAPSHOT-OTHER-SEAL`, whose message has no share
 */
export async function verifyShares(snapshot: SealedSnapshot, given: readonly string[]): Promise<VerifiedShares> {
  const { seal, threshold, keys } = snapshot;
  if (given.length === 0) throw wrongShares(snapshot, 'standard input has no decrypted share on a line of its own');
  const { isKey, shares } =
    seal === 'shamir'
      ? { isKey: (key: Uint8Array) => opensKeyring(keys, key), shares: given }
      : await openAutoSeal(snapshot, given);
  const kind = seal === 'shamir' && !snapshot.record ? 'unseal' : 'recovery';
  const but = seal === 'peers' ? 'the seal shares are right, but ' : '';
  if (shares.length < threshold)
    throw wrongShares(
      snapshot,
      `${but}there are only ${shares.length} of the ${threshold} ${kind} shares that it needs`,
    );
  const { key, others } = await findKey(shares, isKey);
  if (!key) {
    const why = 'one is wrong, belongs to another cluster, or is from before or after a rekey';
    throw wrongShares(snapshot, `${but}the ${kind} shares do not open it: ${why}`);
  }
  if (others.length > 0) {
    const numbers = others.map((share) => given.indexOf(share) + 1).join(', ');
    throw wrongShares(snapshot, `enough shares are right, but not number ${numbers} of the ${given.length} given`);
  }
  return { shares: shares.length, seal_shares: given.length - shares.length };
}

/** @returns what the seal has encrypted, a test for the recovery key, and the shares that are not seal shares */
async function openAutoSeal(snapshot: SealedSnapshot, given: readonly string[]) {
  const { fingerprint } = snapshot;
  const found = fingerprint === null ? undefined : await findKeyInShares(given, fingerprint);
  if (found && !found.key) {
    const why = 'too few of them are seal shares of this cluster from the same export';
    throw wrongShares(snapshot, `the shares do not reconstruct the key ${fingerprint} of its peer seal: ${why}`);
  }
  const plain = decryptKeys(snapshot, found?.key ?? undefined);
  const isKey = (key: Uint8Array) => plain.recoveryKey.equals(key);
  return { plain, isKey, shares: found?.others ?? given };
}

function decryptKeys({ keys, staticKeys, path }: SealedSnapshot, master: MasterKey | undefined) {
  // During a rotation, different keys seal the two entries.
  const keyOf = (id: string) => {
    const key = master?.keyOf(Number(PEER_KEY_ID.exec(id)?.[1])) ?? staticKeys.find((one) => one.id === id);
    return Buffer.from(key?.key ?? '', 'base64');
  };
  const [root, recovery] = [sealedValue(keys.rootKey), sealedValue(keys.recoveryKey)];
  const recoveryKey = recovery && decrypted(recovery.content, keyOf(recovery.keyId));
  const rootKey = root && decrypted(root.content, keyOf(root.keyId));
  if (!rootKey || !recoveryKey || !opensKeyring(keys, keyOf(root.keyId))) {
    throw otherSeal(
      `the seal key does not decrypt ${basename(path)}, which needs the key ${visible(root?.keyId ?? 'of its seal')}`,
      master ? 'Check another snapshot.' : "Specify the key file of this snapshot's cluster.",
    );
  }
  return { rootKey, recoveryKey };
}

async function readStaticKeys(path: string, file: string | Buffer | undefined): Promise<readonly SealKey[]> {
  const fix = "Specify your copy of the store's file working/keys/seal with --seal-key.";
  if (file === undefined) throw otherSeal(`${basename(path)} has a static seal, whose key is needed too`, fix);
  try {
    return z
      .object({ keys: z.array(sealKey) })
      .parse(JSON.parse(textOf(typeof file === 'string' ? await readFile(file) : file))).keys;
  } catch {
    // The parsers' messages may quote a key.
    throw otherSeal(
      `${typeof file === 'string' ? file : 'the key in the kits'} cannot be read, or is not the key file of a static seal`,
      fix,
    );
  }
}

function wrongShares({ path, seal }: SealedSnapshot, why: string): QuorateError {
  const files = seal === 'peers' ? '`seal-share-*.pgp` and `share-*.pgp`' : '`share-*.pgp`';
  return new QuorateError(
    'QRT-WRONG-SHARE',
    `${basename(path)} is not verified: ${why}`,
    `Decrypt the files ${files} that were valid when the snapshot was taken, and give one share per line. ${KEEP_RUNNING}`,
  );
}

function otherSeal(message: string, fix: string): QuorateError {
  return new QuorateError('QRT-SNAPSHOT-OTHER-SEAL', message, `${fix} ${KEEP_RUNNING}`);
}

function incomplete(path: string, engines: number): QuorateError {
  return new QuorateError(
    'QRT-SECRETS-UNSAVED',
    `the secrets of ${engines} of the key-value engines in ${basename(path)} cannot be read after a restore, with any shares`,
    `Copy them to a new engine and disable the old one, as \`quorate secret rescue\` does, and take another snapshot. ${KEEP_RUNNING}`,
  );
}
