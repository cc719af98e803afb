import { isDeepStrictEqual } from 'node:util';
import {
  ensureKeyPair,
  findMasterKey,
  keepMasterKey,
  keepMasterShares,
  MasterKey,
  masterKey,
  nameOfKey,
  readMasterShares,
} from '../../custody/index.js';
import { hasPeerSeal, isBefore } from '../../schema/index.js';
import type { ClusterAccess } from '../access.js';
import { excludesAny, splitsOfMaster } from '../keys/openers.js';
import { shareHolders } from '../keys/shares.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import type { StepContext } from '../steps/context.js';
import { heardStates } from './give.js';
import { caughtUp, findPeerSeal, type PeerSealRecord, readPeerSeal, recordLost, writePeerSeal } from './record.js';

type Context = Pick<StepContext, 'access' | 'spec' | 'progress'>;

/**
 * Sees to it that the master key of a peer seal is in the store and with the holders that the stack names. For the
 * holder of the lock, before any node gets a key. Does nothing with another seal, and writes nothing when all is there.
 *
 * @throws QuorateError `QRT-SEAL-KEY-LOST`, `QRT-PGP-KEY`, `QRT-CUSTODY-READBACK`
 */
export async function preparePeerSeal(context: Context): Promise<void> {
  const { access, spec } = context;
  if (!hasPeerSeal(spec)) return;
  const kept = await findPeerSeal(access.store);
  const known = caughtUp(kept, await heardStates(access.platform));
  const record = known ?? (await firstRecord(access, spec));
  await keepWithHolders(context, await masterKey(access.working, record.fingerprint), known === undefined);
  if (record !== kept) await writePeerSeal(access.store, record);
}

/** Lets the waiting machines of an environment continue with the key of the one whose cluster they take over. */
export async function adoptPeerSeal(context: Context, from: Pick<ClusterAccess, 'store' | 'working'>): Promise<void> {
  const { access, spec } = context;
  if (spec.seal.type !== 'peers') return;
  const [theirs, own] = await Promise.all([readPeerSeal(from.store), readPeerSeal(access.store)]);
  if (theirs.fingerprint === own.fingerprint) return;
  const master = await masterKey(from.working, theirs.fingerprint);
  for (const fingerprint of theirs.replaces ?? []) {
    const earlier = await findMasterKey(from.working, fingerprint);
    if (earlier) await keepMasterKey(access.working, earlier);
  }
  await keepMasterKey(access.working, master);
  await keepWithHolders(context, master);
  await writePeerSeal(access.store, { ...theirs, revision: own.revision + 1, members: own.members, exposed: true });
}

/** What a snapshot records of its peer seal. */
export interface PeerSealOrigin extends Pick<PeerSealRecord, 'fingerprint' | 'stanza'> {
  /** Generation of the key that seals the storage. */
  readonly storage: number;
  /** Generation of the key that seals the checksums. */
  readonly sums: number;
}

/**
 * The lost cluster may have rotated its key after the snapshot, and its machines know those keys. Nothing records how
 * often, so the restored cluster skips more generations than decades of monthly upgrades use.
 */
const SKIPPED_GENERATIONS = 1000;

/** Lets the empty machines of an environment continue with the master key of a snapshot. Can be repeated. */
export async function resumePeerSeal(context: Context, master: MasterKey, origin: PeerSealOrigin): Promise<void> {
  const { store, working } = context.access;
  const { fingerprint, stanza, storage, sums } = origin;
  const own = await readPeerSeal(store);
  await keepMasterKey(working, master);
  await keepWithHolders(context, master);
  const generation = Math.max(storage, sums) + SKIPPED_GENERATIONS;
  await writePeerSeal(store, {
    ...own,
    fingerprint,
    stanza,
    generation,
    previous: storage,
    previous_fingerprint: undefined,
    revision: own.revision + 1,
  });
}

/** The seal stanza that a new cluster of this engine uses for its peer seal. */
export function peerStanzaOf({ name, version }: ClusterSpec['engine']): PeerSealRecord['stanza'] {
  return name === 'openbao' && !isBefore(version, '2.4', 2) ? 'static' : 'transit';
}

async function firstRecord({ store, working, sealed }: ClusterAccess, spec: ClusterSpec): Promise<PeerSealRecord> {
  const entry = await sealed.read();
  if (entry?.state !== 'archived' && entry?.seal === 'peers') throw recordLost(store);
  const master = new MasterKey();
  await keepMasterKey(working, master);
  const stanza = peerStanzaOf(spec.engine);
  const { fingerprint } = master;
  return { fingerprint, stanza, revision: 0, generation: 1, previous: null, members: [], exposed: false };
}

/**
 * Splits the key for the holders that the stack specifies, unless they have it.
 *
 * @param isNew whether nobody has had a share of it. @default false
 */
export async function keepWithHolders({ access, spec, progress }: Context, master: MasterKey, isNew = false) {
  const { store, working, sealed } = access;
  const { type, shares, threshold, recipients } = spec.custody;
  const named =
    type === 'lab'
      ? Array(shares).fill((await ensureKeyPair(working, 'lab')).fingerprint)
      : recipients.map((key) => nameOfKey(key)?.fingerprint);
  const kept = await readMasterShares(store, master.fingerprint);
  const holding = kept?.recipients.map(({ fingerprint }) => fingerprint);
  if (kept?.threshold === threshold && isDeepStrictEqual(holding?.toSorted(), named.toSorted())) return;
  const entry = await sealed.read();
  const earlier = await splitsOfMaster(store, master.fingerprint, entry?.state === 'confirmed' ? entry : undefined);
  const holders = await shareHolders(spec, working);
  await keepMasterShares(store, master, holders, threshold, isNew || kept ? earlier : undefined);
  // The key is about to be replaced. The new holders need it only for older snapshots.
  if (excludesAny(spec.custody, earlier)) return;
  const parts =
    shares === 1 ? 'has a single share' : `is split into ${shares} shares, with a threshold of ${threshold}`;
  progress(
    `the key of the seal ${parts}. \`quorate keys export ${spec.environment}\` hands out the shares. If the store is lost, no snapshot can be restored without them`,
  );
}
