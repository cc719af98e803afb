import * as z from 'zod';
import { type EnvironmentStore, encodeJson, readDocument } from '../../../state/index.js';
import { externalEffect } from './effects.js';

const revocation = z.object({
  /** The mount's path from the root namespace before the restore. A restore can move it, but keeps its `uuid`. */
  mount: z.string(),
  uuid: z.string(),
  serial: z.string(),
  /** PEM of a certificate that the restored snapshot does not have, if it was fetched in time. */
  certificate: z.string().nullable(),
  /** A snapshot that has the certificate. */
  safety_snapshot: z.string().nullable(),
});
/** A revocation that a restore has undone. */
export type Revocation = z.infer<typeof revocation>;

const restoreRecord = z.object({ effects: z.array(externalEffect), revocations: z.array(revocation) });
/** What the restores of one snapshot have undone. It holds no secret. */
export type RestoreRecord = z.infer<typeof restoreRecord>;

const keyOf = (snapshot: string) => `history/restores/${snapshot}`;

/** Undefined if no restore of this snapshot was compared. */
export async function readRestoreRecord(store: EnvironmentStore, snapshot: string): Promise<RestoreRecord | undefined> {
  const key = keyOf(snapshot);
  return (await store.list(keyOf(''))).includes(key) ? await readDocument(store, key, restoreRecord) : undefined;
}

/**
 * Adds to the record of a snapshot, and returns all of it. A restore that is repeated after an interruption finds the
 * data already replaced, so only the record still knows what the first run undid.
 */
export async function recordRestore(
  store: EnvironmentStore,
  snapshot: string,
  found: RestoreRecord,
): Promise<RestoreRecord> {
  const { effects = [], revocations = [] } = (await readRestoreRecord(store, snapshot)) ?? {};
  const record = {
    effects: merge(
      [...effects, ...found.effects],
      ({ mount, kind }) => mount + kind,
      (earlier, later) => {
        const names = [...new Set([...earlier.names, ...later.names])];
        return { ...later, names, count: Math.max(earlier.count ?? 0, later.count ?? 0, names.length) };
      },
    ),
    revocations: merge(
      [...revocations, ...found.revocations],
      ({ uuid, serial }) => uuid + serial,
      (earlier, later) => ({ ...later, certificate: later.certificate ?? earlier.certificate }),
    ),
  };
  await store.put(keyOf(snapshot), encodeJson(record));
  return record;
}

function merge<T>(items: readonly T[], idOf: (item: T) => string, combine: (earlier: T, later: T) => T): T[] {
  const merged = new Map<string, T>();
  for (const item of items) merged.set(idOf(item), combine(merged.get(idOf(item)) ?? item, item));
  return [...merged.values()];
}
