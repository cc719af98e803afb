import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { readSpec } from '../../cluster/index.js';
import { isProbe, movedError, TOMBSTONE, WorkingStore } from '../../custody/index.js';
import {
  assertOwnLocation,
  type EnvironmentPaths,
  environmentPaths,
  foreignStore,
  locationsOf,
  MOVED,
  openStore,
  terraformLockHolder,
  writeStoreLocation,
} from '../../environment/index.js';
import { QuorateError } from '../../schema/index.js';
import {
  assertConditionalWrites,
  bucketOf,
  decodeJson,
  type EnvironmentStore,
  encodeJson,
  handOverLease,
  isOnServer,
  isSecret,
  isStoreKey,
  Journal,
  listDocuments,
  newOperationId,
  OperationLock,
  objectsAt,
  readIdentity,
  type StoreLocation,
  storeLocation,
  WHOLE,
} from '../../state/index.js';
import { checkDestination, commitMove, MOVING, type MoveEnds } from './move-record.js';

const LOCK = 'lock';
/** Documents that anyone who opens the old store needs first; `TOMBSTONE` replaces them. */
const AUTHORITIES = ['working/authorities', 'working/distant-authorities'];
/** Number of documents that are written or deleted at the same time. */
const AT_ONCE = 12;

const moved = z.object({ schema: z.literal(1), to: storeLocation });

/** The order to move a store. */
export interface StoreMove {
  readonly projectDir: string;
  readonly name: string;
  /** Undefined: continue an interrupted move. */
  readonly to: StoreLocation | undefined;
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/** Where a store was before a move, and where it is now. */
export interface StoreMoved {
  readonly from: string;
  readonly to: string;
  /** False when the store was already there. */
  readonly changed: boolean;
}

/**
 * Moves an environment's store to a location that operators share, and names that location in `cdktf.json`. It can be killed
 * at any time and run again. There are never two valid stores: everything is copied and read back under the lock, the
 * old store is marked so that nobody may use it any more, `cdktf.json` names the new one, and the old one is emptied.
 *
 * @throws QuorateError `QRT-STORE-TAKEN` when the new location has other content, `QRT-LOCKED` while an operation runs.
 */
export async function moveStore({ projectDir, name, to, signal, progress }: StoreMove): Promise<StoreMoved> {
  const paths = environmentPaths(projectDir, name);
  const { stores } = locationsOf(projectDir);
  // Else the store of the other environment would be moved as well.
  assertOwnLocation(stores, name);
  const here = stores[name];
  const from = openStore(here, paths);
  const owner = (await readIdentity(from))?.environment ?? (await readSpec(from))?.environment ?? name;
  if (owner !== name) throw foreignStore({ name, store: from, paths }, owner);
  const mark = await from.get(MOVED);
  const location = mark ? decodeJson(moved, mark.body, MOVED).to : to ? keptSigner(name, here, to) : here;
  if (location === undefined) throw nowhere(name);
  assertOwnLocation({ ...stores, [name]: location }, name);
  const target = openStore(location, paths);
  const isElsewhere = !isDeepStrictEqual(here, location);
  if (isElsewhere && !mark) await copyAll({ paths, name, from, here, target, location, signal, progress });
  const record = await commitMove(target);
  if (isElsewhere) {
    await writeStoreLocation(projectDir, name, location);
    progress(`cdktf.json names ${target.location}`);
  }
  if (!record) {
    // A move that was killed at its very end may have deleted this record, but not yet its name in the store's index.
    await target.erase(MOVING);
    return { from: from.location, to: target.location, changed: false };
  }
  const before = record.from ?? undefined;
  const old = openStore(before, paths);
  // The local store of another checkout was never copied.
  if (!(await old.get(MOVED))) {
    progress('the checkout that moved the store still has a copy of its keys: run this command there to delete it');
    return { from: from.location, to: target.location, changed: false };
  }
  await empty(old, (key) => isSameLocation(before, location, key), progress);
  await target.erase(MOVING);
  return { from: old.location, to: target.location, changed: true };
}

interface Copying extends MoveEnds, Pick<StoreMove, 'signal' | 'progress'> {
  readonly paths: EnvironmentPaths;
  readonly location: StoreLocation;
}

async function copyAll({ paths, name, from, here, target, location, signal, progress }: Copying): Promise<void> {
  const terraform = await terraformLockHolder(paths);
  if (terraform !== null) throw atWork(name, terraform);
  await assertConditionalWrites(target);
  await new WorkingStore(target).check({ erases: true });
  const stays = (key: string) => isSameLocation(here, location, key);
  const present = async () => (await target.list('')).filter((key) => !stays(key));
  const reserve = await checkDestination({ name, from, here, target }, present);
  const operation = newOperationId('store-move');
  const lock = await OperationLock.acquire(from, { operation, signal });
  const aborted = AbortSignal.any([signal, lock.lost]);
  try {
    // Another move may have emptied the store before this one got the lock.
    if (await from.get(MOVED)) throw movedError(from.location);
    await reserve();
    const isCopied = (key: string) => key !== LOCK && key !== MOVING && !isProbe(key) && !stays(key);
    const keys = (await listDocuments(from)).filter(isCopied);
    progress(`copying ${keys.length} documents from ${from.location} to ${target.location}`);
    await each(keys, (key) => copy(from, target, key), aborted);
    // An interrupted move may have copied documents that were deleted since.
    const wanted = new Set([...keys, MOVING]);
    await each(
      (await present()).filter((key) => isStoreKey(key) && !wanted.has(key)),
      (key) => target.erase(key),
      aborted,
    );
    if (!stays(LOCK)) await handOverLease(from, target);
    const journal = new Journal(target, { id: operation, kind: 'store-move', token: lock.token });
    await journal.record({ step: WHOLE, state: 'done', reason: `the store was moved from ${from.location}` });
    await lock.assertHeld();
    signal.throwIfAborted();
    await from.put(MOVED, encodeJson({ schema: 1, to: location }));
    await bury(from);
  } finally {
    await lock.release();
  }
}

async function copy(from: EnvironmentStore, to: EnvironmentStore, key: string): Promise<void> {
  const value = await from.get(key);
  if (!value) return;
  const body = Buffer.from(value.body);
  const present = await to.get(key);
  if (present && body.equals(present.body)) return;
  await to.put(key, body);
  const kept = await to.get(key);
  if (!kept || !body.equals(kept.body))
    throw new Error(`${key} was written to ${to.location}, but reading it back gave other content`);
}

/** Deletes the moved documents and their earlier versions: keys must not stay where others may read them. */
async function empty(
  store: EnvironmentStore,
  stays: (key: string) => boolean,
  progress: (line: string) => void,
): Promise<void> {
  const keep = [MOVED, ...AUTHORITIES];
  const keys = (await listDocuments(store)).filter((key) => !keep.includes(key) && !stays(key));
  progress(`deleting what was moved from ${store.location}`);
  for (const key of AUTHORITIES) await store.erase(key);
  await bury(store);
  await each(keys, (key) => store.erase(key));
}

async function bury(store: EnvironmentStore): Promise<void> {
  for (const key of AUTHORITIES) await store.put(key, TOMBSTONE);
}

/** Keeps the signing keys where they are: nodes trust the CAs that they were enrolled with. */
function keptSigner(name: string, here: StoreLocation | undefined, to: StoreLocation): StoreLocation {
  const { signing_keys: keys = null, region } = bucketOf(here) ?? {};
  const location = isOnServer(to) ? to : { ...to, signing_keys: keys ?? to.signing_keys };
  if (here === undefined || isDeepStrictEqual(here, location)) return location;
  const isOtherRegion = keys !== null && region !== bucketOf(to)?.region;
  if (!isOtherRegion && !isSameLocation(here, location, MOVED)) return location;
  throw new QuorateError(
    'QRT-STORE-PLACE',
    isOtherRegion
      ? `the CAs of ${name} have KMS keys in ${region}, and its store would be ${isOnServer(to) ? `on ${to.ssh}` : `in ${to.region}`}`
      : `the keys of ${name} would stay in the same location, which the move marks as abandoned`,
    isOnServer(here)
      ? 'Nothing was moved. To change only the login, edit its entry in cdktf.json.'
      : 'Nothing was moved. Specify a location in the same region, with another `--secrets-prefix`.',
  );
}

/** Whether a document stays where it is: a move may keep the bucket and only move the secrets. */
function isSameLocation(before: StoreLocation | undefined, after: StoreLocation, key: string): boolean {
  return before !== undefined && isDeepStrictEqual(physical(before, key), physical(after, key));
}

function physical(location: StoreLocation, key: string) {
  if (isOnServer(location)) return objectsAt(location);
  const { bucket, prefix, region, endpoint, secrets_prefix: secrets } = location;
  return secrets !== null && isSecret(key) ? { region, secrets } : { region, endpoint, bucket, prefix };
}

async function each(
  keys: readonly string[],
  work: (key: string) => Promise<void>,
  signal?: AbortSignal,
): Promise<void> {
  for (let next = 0; next < keys.length; next += AT_ONCE) {
    signal?.throwIfAborted();
    await Promise.all(keys.slice(next, next + AT_ONCE).map(work));
  }
}

function nowhere(name: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-PLACE',
    `no destination is given for the store of ${name}`,
    `Specify an existing bucket: quorate store move ${name} --bucket BUCKET --region REGION, or a directory on a server: --ssh HOST:/PATH. The default is the bucket of the stack's Terraform state, if that is in S3 and the stack was synthesized.`,
  );
}

/** The error for a move while Terraform has locked the local state. */
export function atWork(name: string, pid: number): QuorateError {
  return new QuorateError(
    'QRT-LOCKED',
    `Terraform is working on ${name} (process ${pid})`,
    'Nothing was moved. Wait until it ends, then run the command again.',
  );
}
