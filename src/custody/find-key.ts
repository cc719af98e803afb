import { combine } from 'shamir-secret-sharing';

/** Every selection of this many shares is tried, which takes a few seconds at most. */
const SEARCHED = 16;

/** What these hexadecimal shares combine to, right or wrong. A single share is the key itself. */
export async function combineShares(shares: readonly string[]): Promise<Uint8Array | undefined> {
  const parts = shares.map((share) => Uint8Array.from(Buffer.from(share, 'hex')));
  return parts.length === 1 ? parts[0] : await combine(parts).catch(() => undefined);
}

/**
 * Finds a key among shares of several kinds, in any order, without knowing its threshold.
 *
 * @param shares hexadecimal; unless all are the key's, a threshold of its shares has to be among the first 16
 * @returns the key, if some of the shares reconstruct it, and the shares that are not shares of it
 */
export async function findKey(
  shares: readonly string[],
  isKey: (candidate: Uint8Array) => boolean,
): Promise<{ readonly key: Uint8Array | undefined; readonly others: readonly string[] }> {
  const keyFrom = async (selected: readonly string[]) => {
    const candidate = await combineShares(selected);
    return candidate && isKey(candidate) ? candidate : undefined;
  };
  const ofAll = await keyFrom(shares);
  if (ofAll) return { key: ofAll, others: [] };
  const searched = shares.slice(0, SEARCHED);
  for (let selection = 1; selection < 2 ** searched.length; selection += 1) {
    const selected = searched.filter((_, index) => selection & (1 << index));
    const key = await keyFrom(selected);
    if (!key) continue;
    // One more share of the same key leaves the result unchanged.
    const rest = shares.filter((share) => !selected.includes(share));
    const keys = await Promise.all(rest.map((share) => keyFrom([...selected, share])));
    return { key, others: rest.filter((_, index) => !keys[index]) };
  }
  return { key: undefined, others: shares };
}
