import * as z from 'zod';
import { masterFingerprints, type PeerSealState, peerSealState, QuorateError } from '../../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';

const KEY = 'cluster/peer-seal';

const record = peerSealState.extend({
  /** Whether a node that is no longer a member may still have the current key. */
  exposed: z.boolean(),
  /** Former members that had the current key on a server that remained a member. They expose it only if their wipe fails. */
  replaced: z.array(z.string()).optional(),
});
/** What the environment's store knows of its peer seal. Nothing in it is secret, so plans may read it. */
export type PeerSealRecord = z.infer<typeof record>;

/** Undefined before the first deploy with a peer seal. */
export async function findPeerSeal(store: EnvironmentStore): Promise<PeerSealRecord | undefined> {
  return await readDocument(store, KEY, record);
}

/** @throws QuorateError `QRT-SEAL-KEY-LOST` */
export async function readPeerSeal(store: EnvironmentStore): Promise<PeerSealRecord> {
  const found = await findPeerSeal(store);
  if (found) return found;
  throw recordLost(store);
}

/** For the holder of the lock. */
export async function writePeerSeal(store: EnvironmentStore, written: PeerSealRecord): Promise<void> {
  await store.put(KEY, encodeJson(written));
}

/** The next cluster of this environment gets a master key of its own. This one and its shares stay in the store. */
export async function deletePeerSeal(store: EnvironmentStore): Promise<void> {
  await store.erase(KEY);
}

export function recordLost({ location }: EnvironmentStore): QuorateError {
  return new QuorateError(
    'QRT-SEAL-KEY-LOST',
    `${KEY}, which identifies the key of the peer seal, is not in ${location}`,
    'Start a node of the cluster and run the command again, or bring the document back from a copy of the store.',
  );
}

/**
 * The record as it has to be when nodes know of later changes, because the store was brought back from a copy.
 * Whom they have given the key meanwhile is not known, so it is rotated.
 *
 * @param heard the states that nodes have
 */
export function caughtUp(
  kept: PeerSealRecord | undefined,
  heard: readonly PeerSealState[],
): PeerSealRecord | undefined {
  const ours = heard.filter((state) => kept === undefined || masterFingerprints(state).includes(kept.fingerprint));
  const [newest] = ours.toSorted((a, b) => b.revision - a.revision);
  if (newest === undefined || newest.revision <= (kept?.revision ?? -1)) return kept;
  return { ...newest, revision: newest.revision + 1, exposed: true };
}
