import { findKeyInShares } from '../../custody/index.js';
import type { GivenShares, WantedShares } from '../../operations/adopt/from-snapshot.js';
import { QuorateError } from '../../schema/index.js';
import { pipedShares, readShare, readShares, type ShareInput, sharesIn } from './read-share.js';

/**
 * Reads the shares that open a snapshot. For the peer seal these are seal shares and recovery shares: a terminal asks for
 * one kind after the other, and a pipe may have them in any order.
 *
 * @throws QuorateError `QRT-WRONG-SHARE`, whose message contains no share
 */
export async function readSnapshotShares(input: ShareInput, { threshold, peers }: WantedShares): Promise<GivenShares> {
  if (peers === null) return { shares: await readShares(input, threshold) };
  const { fingerprint, isInStore } = peers;
  if (input.stdin.isTTY === true) {
    const master = isInStore ? undefined : (await typedSealShares(input, fingerprint)).key;
    input.ask('Now the recovery shares, from the files share-*.pgp.\n');
    return { master, shares: await readShares(input, threshold) };
  }
  return await sortShares(await pipedShares(input), threshold, peers);
}

/** Tells seal shares from recovery shares. @throws QuorateError `QRT-WRONG-SHARE` when there are too few of either */
export async function sortShares(
  given: readonly string[],
  threshold: number,
  { fingerprint, isInStore }: NonNullable<WantedShares['peers']>,
): Promise<GivenShares> {
  const { key: master, others } = await findKeyInShares(given, fingerprint);
  if (!master && !isInStore) throw noKey(given.length, fingerprint);
  if (others.length >= threshold) return { master, shares: others.slice(0, threshold) };
  throw new QuorateError(
    'QRT-WRONG-SHARE',
    `${threshold} recovery shares are needed, and standard input had ${others.length}`,
    'Add the shares from the files `share-*.pgp`, one per line, and run the same command again. Nothing was changed.',
  );
}

/** Asks until the shares make the key: their threshold was recorded only in the store. */
export async function typedSealShares(input: ShareInput, fingerprint: string) {
  input.ask(
    'First the seal shares, from the files seal-share-*.pgp, until the key is reconstructed. An empty line cancels.\n',
  );
  const given: string[] = [];
  for (;;) {
    const share = await readShare(input).catch((error: unknown) => {
      throw error instanceof QuorateError ? noKey(given.length, fingerprint) : error;
    });
    given.push(...sharesIn(share));
    const { key } = await findKeyInShares(given, fingerprint);
    if (key) return { key, shares: given };
  }
}

function noKey(count: number, fingerprint: string): QuorateError {
  return new QuorateError(
    'QRT-WRONG-SHARE',
    `the data is sealed with key ${fingerprint} of the peer seal, and the shares given (${count}) do not reconstruct it: too few of them are seal shares of this cluster from the same export`,
    'Give a threshold of the shares from the files `seal-share-*.pgp` and of those from `share-*.pgp`, one per line. Shares from before and after a change of holders cannot be mixed. Nothing was changed.',
  );
}
