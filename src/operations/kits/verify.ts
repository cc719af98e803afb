// Combines recovery kits, and finds the shares in them that open a snapshot. Changes nothing.
import { generationOf } from '../../cluster/index.js';
import { backInForce, combineShares, type EntryIn } from '../../custody/index.js';
import { hasCode, needsKeyService, type SnapshotManifest } from '../../schema/index.js';
import { openedBy, readSealedSnapshot, recordOf, type SealedSnapshot, verifyShares } from '../backup/verify-shares.js';
import { decryptExtract, STATIC_KEYS, type StoreExtract } from './extract.js';
import { kitError, type OpenKit, sealShareFile, shareFile } from './format.js';

/** The kits of the newest edition, one per holder, newest first. */
export function newestEdition(kits: readonly OpenKit[]): readonly OpenKit[] {
  const sorted = kits.toSorted((a, b) => b.created.localeCompare(a.created));
  const same = sorted.filter(({ edition }) => edition === sorted[0]?.edition);
  return same.filter((kit) => same.find(({ holder }) => holder.fingerprint === kit.holder.fingerprint) === kit);
}

/** @throws QuorateError `QRT-KIT` unless the newest edition among the kits reaches its threshold */
export async function extractOf(kits: readonly OpenKit[]): Promise<StoreExtract> {
  const current = newestEdition(kits);
  const key = await combineShares([...new Set(current.map(({ extract_share }) => extract_share))]);
  const extract = key && decryptExtract(current[0]?.extract ?? '', key);
  if (extract) return extract;
  throw kitError('the kits are too few, or do not belong together', 'Use a threshold of the kits of one export.');
}

/** The shares for a snapshot. Secret. */
export interface ChosenShares {
  /** Unseal or recovery shares. */
  readonly shares: readonly string[];
  /** Those of its peer seal's master key; none with another seal. */
  readonly sealShares: readonly string[];
  /** Custody's record, by which these were in use when the snapshot was taken. */
  readonly entry: EntryIn<'confirmed'>;
  /** Null if only the seal's key service could verify them. */
  readonly verified: SealedSnapshot | null;
}

/**
 * Tries every generation, because OpenBao's snapshots do not name theirs.
 *
 * @param kits of any edition: a former holder's share may be needed for an old snapshot
 * @param others of the same cluster, newest first. Their recovery records open it too, if it has their root key.
 * @throws QuorateError `QRT-KIT`, and those of {@link readSealedSnapshot}
 */
export async function chooseShares(
  kits: readonly OpenKit[],
  { entry, documents }: StoreExtract,
  manifest: SnapshotManifest,
  path: string,
  others: readonly SnapshotManifest[] = [],
): Promise<ChosenShares> {
  const inFile = (from: readonly OpenKit[], file: string) => [
    ...new Set(from.flatMap(({ shares }) => shares[file] ?? [])),
  ];
  const expected = generationOf(entry, manifest) ?? entry.generation;
  const sets = [entry, ...entry.former]
    .map(({ generation, threshold }) => ({ generation, threshold, shares: inFile(kits, shareFile(generation)) }))
    .filter(({ shares, threshold }) => shares.length >= threshold);
  for (const verified of await waysToOpen(manifest, path, others, Buffer.from(documents[STATIC_KEYS] ?? ''))) {
    // A change of holders splits the same master key again, and those shares cannot be mixed.
    const sealShares = verified?.fingerprint ? inFile(newestEdition(kits), sealShareFile(verified.fingerprint)) : [];
    for (const { generation, threshold, shares } of sets) {
      if (!(verified ? await opens(verified, [...sealShares, ...shares]) : generation === expected)) continue;
      const then = generation === expected ? entry : backInForce(entry, generation, manifest.taken);
      return { shares: shares.slice(0, threshold), sealShares, entry: then, verified };
    }
  }
  throw kitError(
    `the kits do not open the snapshot ${manifest.id}: they are outdated, or too few of their holders had shares at its time`,
    'Use the newest kits, add the kit of another holder, or choose another snapshot with --snapshot ID. If the store exists, export new kits.',
  );
}

/** Null stands for the key service. */
async function waysToOpen(
  manifest: SnapshotManifest,
  path: string,
  others: readonly SnapshotManifest[],
  staticKeys: Buffer,
): Promise<readonly (SealedSnapshot | null)[]> {
  if (!needsKeyService(manifest.seal.type)) return [await readSealedSnapshot(path, staticKeys)];
  const all = [manifest, ...others].flatMap(({ recovery_record }) => recovery_record ?? []);
  const records = [...new Map(all.map((record) => [record.root_key, record])).values()];
  const snapshot = records[0] && (await readSealedSnapshot(path, undefined, records[0]));
  const ways = snapshot ? records.map((record) => openedBy(snapshot, record)) : [];
  return manifest.recovery_record ? ways : [...ways, null];
}

/** The manifest with the recovery record that moves its snapshot to this seal, if it needs one and can have one. */
export async function manifestFor(seal: string, manifest: SnapshotManifest, chosen: ChosenShares) {
  const { verified, shares, sealShares } = chosen;
  if (verified === null) return manifest;
  const isMoved = verified.seal !== 'shamir' && verified.seal !== seal;
  const record = isMoved ? await recordOf(verified, [...sealShares, ...shares]) : verified.record;
  return record ? { ...manifest, recovery_record: record } : manifest;
}

function opens(snapshot: SealedSnapshot, shares: readonly string[]): Promise<boolean> {
  return verifyShares(snapshot, shares).then(
    () => true,
    (error: unknown) => (hasCode(error, 'QRT-WRONG-SHARE', 'QRT-SNAPSHOT-OTHER-SEAL') ? false : Promise.reject(error)),
  );
}
