// Combines recovery kits, and finds the shares in them that open a snapshot. Changes nothing.
import { generationOf } from '../../cluster/index.js';
import { backInForce, combineShares, type EntryIn } from '../../custody/index.js';
import { hasCode, type SnapshotManifest } from '../../schema/index.js';
import { needsKeyService } from '../backup/records.js';
import { readSealedSnapshot, type SealedSnapshot, verifyShares } from '../backup/verify-shares.js';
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
  /** Custody's record, by which these were in use when the snapshot was taken. */
  readonly entry: EntryIn<'confirmed'>;
  /** Null if only the seal's key service could verify them. */
  readonly verified: SealedSnapshot | null;
}

/**
 * Tries every generation, because OpenBao's snapshots do not name theirs.
 *
 * @param kits of any edition: a former holder's share may be needed for an old snapshot
 * @throws QuorateError `QRT-KIT`, and those of {@link readSealedSnapshot}
 */
export async function chooseShares(
  kits: readonly OpenKit[],
  { entry, documents }: StoreExtract,
  manifest: SnapshotManifest,
  path: string,
): Promise<ChosenShares> {
  const inFile = (from: readonly OpenKit[], file: string) => [
    ...new Set(from.flatMap(({ shares }) => shares[file] ?? [])),
  ];
  const expected = generationOf(entry, manifest) ?? entry.generation;
  const isOffline = !needsKeyService(manifest.seal.type);
  const verified = isOffline ? await readSealedSnapshot(path, Buffer.from(documents[STATIC_KEYS] ?? '')) : null;
  // A change of holders splits the same master key again, and those shares cannot be mixed.
  const ofSeal = verified?.fingerprint ? inFile(newestEdition(kits), sealShareFile(verified.fingerprint)) : [];
  for (const { generation, threshold } of [entry, ...entry.former]) {
    const shares = inFile(kits, shareFile(generation));
    if (shares.length < threshold) continue;
    if (!(verified ? await opens(verified, [...ofSeal, ...shares]) : generation === expected)) continue;
    const then = generation === expected ? entry : backInForce(entry, generation, manifest.taken);
    return { shares: shares.slice(0, threshold), entry: then, verified };
  }
  throw kitError(
    `the kits do not open the snapshot ${manifest.id}: they are outdated, or too few of their holders had shares at its time`,
    'Use the newest kits, add the kit of another holder, or choose another snapshot with --snapshot ID. If the store exists, export new kits.',
  );
}

function opens(snapshot: SealedSnapshot, shares: readonly string[]): Promise<boolean> {
  return verifyShares(snapshot, shares).then(
    () => true,
    (error: unknown) => (hasCode(error, 'QRT-WRONG-SHARE', 'QRT-SNAPSHOT-OTHER-SEAL') ? false : Promise.reject(error)),
  );
}
