import {
  decryptMessage,
  type EntryIn,
  ensureKeyPair,
  generationAt,
  nameOfKey,
  parseRecipients,
  type Recipient,
  readKeyPair,
  type ShareSet,
  sharesOf,
  type WorkingStore,
} from '../../custody/index.js';
import { engineCapabilities } from '../../engine/index.js';
import { deployCommand, engineRelease, QuorateError, type SnapshotManifest } from '../../schema/index.js';
import type { ClusterAccess } from '../access.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';

/** What the holders at this workstation give in one turn of a ceremony; null where the lab's own key decrypts them. */
export type TurnShares = string | readonly string[] | null;

/**
 * The shares that this command can use: those that people gave or, in a lab, as many as are needed, decrypted with
 * the lab's own key.
 *
 * @param which the shares in use, new ones that are not verified yet, or the generation that a snapshot names
 */
export async function availableShares(
  { sealed, working }: Pick<ClusterAccess, 'sealed' | 'working'>,
  given: TurnShares,
  which: 'in force' | 'pending' | { readonly generation: string } = 'in force',
): Promise<readonly string[]> {
  if (given !== null) return [given].flat();
  const entry = await sealed.read();
  const key = await readKeyPair(working, 'lab');
  if (key === undefined || entry?.state !== 'confirmed') throw withPeople();
  const { recipients, messages, threshold } = chosen(entry, which);
  if (recipients.some(({ fingerprint }) => fingerprint !== key.fingerprint)) throw withPeople();
  return await Promise.all(messages.slice(0, threshold).map((message) => decryptMessage(message, key)));
}

function chosen(
  entry: EntryIn<'confirmed'>,
  which: Parameters<typeof availableShares>[2],
): Pick<ShareSet, 'recipients' | 'messages' | 'threshold'> {
  if (which === 'pending') return entry.pending ?? entry;
  return typeof which === 'object' ? (sharesOf(entry, which.generation) ?? entry) : entry;
}

function withPeople(): QuorateError {
  return new QuorateError(
    'QRT-SHARE-NEEDED',
    'people hold the shares of this cluster, and none was given',
    'Each share holder runs this command with one share on standard input.',
  );
}

/**
 * The share holders that the stack names. Each key is tried by encrypting to it.
 *
 * @param established the holders who have had a share before. Only their keys may have expired. @default all
 * @throws QuorateError `QRT-PGP-KEY` naming the recipient whose key cannot be used.
 */
export async function namedRecipients(
  { engine, custody }: Pick<ClusterSpec, 'engine' | 'custody'>,
  established?: readonly Pick<Recipient, 'fingerprint'>[],
): Promise<Recipient[]> {
  const names = custody.recipients.map((key) => nameOfKey(key)?.name);
  const named = custody.recipients.map((key, index) => {
    const [name, location] = [names[index], `recipient ${index + 1}`];
    // A person's old and new key have the same name: only the position in the list tells them apart.
    const isShared = names.indexOf(name) !== names.lastIndexOf(name);
    return { name: name === undefined ? location : isShared ? `${name} (${location})` : name, key };
  });
  const isEstablished = (fingerprint: string) => established?.some((one) => one.fingerprint === fingerprint) ?? true;
  return await parseRecipients(engineCapabilities(engine), named, new Date(), isEstablished);
}

/** Describes the share holders for a plan: name and fingerprint of each, and how many of them are needed. */
export function describeHolders({ recipients, threshold }: ClusterSpec['custody']): string {
  const names = recipients
    .map(nameOfKey)
    .map((one, index) => (one ? `${one.name} (${one.fingerprint})` : `recipient ${index + 1}`));
  return `${names.join(', ')}, of whom ${threshold} ${threshold === 1 ? 'is' : 'are'} needed`;
}

/** One recipient per share: the {@link namedRecipients} or, in a lab, its own key for every share. */
export async function shareHolders(
  spec: Pick<ClusterSpec, 'engine' | 'custody'>,
  working: WorkingStore,
  established?: readonly Pick<Recipient, 'fingerprint'>[],
): Promise<Recipient[]> {
  const { type, shares } = spec.custody;
  if (type !== 'lab') return await namedRecipients(spec, established);
  const { fingerprint, public: key } = await ensureKeyPair(working, 'lab');
  return Array.from({ length: shares }, () => ({ name: 'lab', fingerprint, key }));
}

/** The keys of an initialized cluster. @throws QuorateError `QRT-NOT-DEPLOYED` when custody has none */
export async function confirmedKeys(
  { sealed }: Pick<ClusterAccess, 'sealed'>,
  { environment }: Pick<ClusterSpec, 'environment'>,
): Promise<EntryIn<'confirmed'>> {
  const entry = await sealed.read();
  if (entry?.state === 'confirmed') return entry;
  throw new QuorateError(
    'QRT-NOT-DEPLOYED',
    `${environment} has no keys in custody: its cluster was never initialized from here`,
    `Deploy it with \`${deployCommand(environment)}\`.`,
  );
}

type Wanted = Pick<SnapshotManifest, 'id' | 'shares' | 'taken' | 'engine'>;

/** The generation of shares that a snapshot needs: the recorded one, else the one that was in use at its time. */
export function generationOf(
  entry: EntryIn<'confirmed'>,
  { shares, taken, engine }: Pick<SnapshotManifest, 'shares' | 'taken' | 'engine'>,
): string | null {
  const release = engineRelease.safeParse(engine);
  if (shares === null || !release.success || engineCapabilities(release.data).sharesNamed) return shares;
  return generationAt(entry, taken);
}

/**
 * The earlier shares that come back into force with this snapshot; null when it needs the current ones, or when its
 * shares are not known.
 *
 * @throws QuorateError `QRT-SNAPSHOT-OTHER-SHARES` when custody never had these shares, or no longer has them.
 */
export function formerShares(entry: EntryIn<'confirmed'>, manifest: Wanted): ShareSet | null {
  const { id, taken } = manifest;
  const shares = generationOf(entry, manifest);
  if (shares === null || shares === entry.generation) return null;
  const found = sharesOf(entry, shares);
  if (found) return found;
  throw new QuorateError(
    'QRT-SNAPSHOT-OTHER-SHARES',
    `snapshot ${id} of ${taken} needs earlier shares (${shares}), which are not in custody; the current ones are ${entry.generation}`,
    'Choose a snapshot from after the rekey, or restore the custody that has the earlier shares. Nothing was changed.',
  );
}

/** {@link formerShares} for the keys that custody holds now. */
export async function formerSharesFor(
  { sealed }: Pick<ClusterAccess, 'sealed'>,
  manifest: Wanted,
): Promise<ShareSet | null> {
  const entry = await sealed.read();
  return entry?.state === 'confirmed' ? formerShares(entry, manifest) : null;
}

/** Names the holders of these shares in the plan of a restore. */
export function holdersOf({ recipients, threshold }: ShareSet): string {
  return `${threshold} of the shares from that time are needed, which are held by ${[...new Set(recipients.map(({ name }) => name))].join(', ')}`;
}
