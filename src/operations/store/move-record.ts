// A move overwrites and deletes documents at its destination. So it only resumes where it has begun itself, and only
// until the destination is in use.
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { isProbe } from '../../custody/index.js';
import { createFileExclusively, hexSha256 } from '../../lib/index.js';
import { onCode, QuorateError } from '../../schema/index.js';
import {
  decodeJson,
  type EnvironmentStore,
  encodeJson,
  readDocument,
  StoreConflict,
  type StoreLocation,
  storeLocation,
} from '../../state/index.js';

/** Record in the new store that specifies the old one, until nothing is left there. */
export const MOVING = 'working/moving';
/** A random value in a local store. Its path does not identify it: a fresh clone may have the same. */
const ID_FILE = '.move-id';

const moving = z.object({
  schema: z.literal(1),
  /** Null for a local store. */
  from: storeLocation.nullable(),
  /** Identifies the local store; left out for a shared one, or if it is not known. */
  checkout: z.string().optional(),
  /** The old store is abandoned, and this is the only one. */
  committed: z.boolean().optional(),
});

/** The two stores of a move. */
export interface MoveEnds {
  readonly name: string;
  readonly from: EnvironmentStore;
  /** Location of `from`; undefined for a local store. */
  readonly here: StoreLocation | undefined;
  readonly target: EnvironmentStore;
}

/**
 * Checks that the destination is empty, or has only an unfinished copy of this store. Changes nothing.
 *
 * @param list reads the keys at the destination
 * @returns a function that reserves the destination, for the holder of the old store's lock
 * @throws QuorateError `QRT-STORE-TAKEN`; so does the function, if another move was faster
 */
export async function checkDestination(
  ends: MoveEnds,
  list: () => Promise<readonly string[]>,
): Promise<() => Promise<void>> {
  const { from, here, target } = ends;
  const isContent = (key: string) => key !== MOVING && !isProbe(key);
  const keys = (await list()).filter(isContent);
  const record = await target.get(MOVING);
  const isFree = record ? await isOwn(ends, decodeJson(moving, record.body, MOVING), keys) : keys.length === 0;
  if (!isFree) throw taken(ends, record ? undefined : keys[0]);
  return async () => {
    if (here === undefined) await createFileExclusively(join(from.location, ID_FILE), randomUUID());
    const body = encodeJson({ schema: 1, from: here ?? null, checkout: here ? undefined : await checkoutOf(from) });
    await target.put(MOVING, body, record ? { etag: record.etag } : { absent: true }).catch((error: unknown) => {
      throw error instanceof StoreConflict ? taken(ends) : error;
    });
    // Another move may have begun and ended since the check.
    const [late] = record ? [] : (await list()).filter(isContent);
    if (late === undefined) return;
    await target.erase(MOVING);
    throw taken(ends, late);
  };
}

/** Closes the destination to any further copying. @returns its record; undefined when no move is unfinished */
export async function commitMove(target: EnvironmentStore): Promise<z.infer<typeof moving> | undefined> {
  const record = await readDocument(target, MOVING, moving);
  if (record && !record.committed) await target.put(MOVING, encodeJson({ ...record, committed: true }));
  return record;
}

async function isOwn({ from, here, target }: MoveEnds, record: z.infer<typeof moving>, keys: readonly string[]) {
  if (record.committed || !isDeepStrictEqual(record.from, here ?? null)) return false;
  if (here !== undefined) return true;
  if (record.checkout !== undefined) return record.checkout === (await checkoutOf(from));
  // Whoever began it, it can be resumed if that loses nothing. A move writes the lock and the journal itself.
  for (const key of keys.filter((one) => !/^(lock$|journal\/|history\/operations\/)/.test(one))) {
    const [ours, theirs] = await Promise.all([from.get(key), target.get(key)]);
    if (theirs && !(ours && Buffer.from(ours.body).equals(theirs.body))) return false;
  }
  return true;
}

async function checkoutOf({ location }: EnvironmentStore): Promise<string | undefined> {
  const id = await readFile(join(location, ID_FILE), 'utf8').catch(onCode(undefined, 'ENOENT'));
  return id && hexSha256(Buffer.from(`${id} ${location}`));
}

/** @param key one that is at the destination; undefined when another move has reserved it */
function taken({ name, target: { location } }: MoveEnds, key?: string): QuorateError {
  const elsewhere = 'another directory, or another `--prefix` and `--secrets-prefix`';
  return new QuorateError(
    'QRT-STORE-TAKEN',
    key === undefined
      ? `another checkout has begun to move a store to ${location}, which may have its only copy`
      : `there is something in ${location} already, for example ${key}; expected an empty location for the store of ${name}`,
    key === undefined
      ? `Nothing was moved. Run the command again in that checkout, and pull its cdktf.json; or specify ${elsewhere}.`
      : `Nothing was moved. Specify ${elsewhere}; if another checkout has moved this store there, pull its cdktf.json.`,
  );
}
