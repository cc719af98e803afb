import * as z from 'zod';
import { type ProcessState, processIdentity, processState } from '../lib/index.js';
import { decodeJson, type EnvironmentStore, encodeJson, StoreConflict } from './environment-store.js';

/** Who holds the lock of an environment. Everybody who waits for the lock sees this, so it contains nothing secret. */
const lockHolder = z.object({
  /** Identifies this holder. Unlike the pid it is never used again, also not by a later holder in the same process. */
  nonce: z.string(),
  /** `user@host`. */
  who: z.string(),
  host: z.string(),
  pid: z.number().int(),
  /** ISO 8601. */
  since: z.string(),
  /** Id of the operation, as in the journal. */
  operation: z.string(),
  process: processIdentity.extend({ pidNamespace: z.string() }),
});
export type LockHolder = z.infer<typeof lockHolder>;

/**
 * The lock as it is stored. The record is never deleted: a released lock keeps its token, so that tokens only grow.
 * `renewals` makes every version of the record different, which compare-and-set by content needs.
 */
export const leaseRecord = z.object({
  schema: z.literal(1),
  token: z.number().int().nonnegative(),
  renewals: z.number().int().nonnegative(),
  renewed: z.string(),
  ttl_ms: z.number().int().positive(),
  holder: lockHolder.nullable(),
});
export type LeaseRecord = z.infer<typeof leaseRecord>;

/**
 * `dead`: the holder's process is gone. `expired`: the lease was not renewed for as long as it lasts; its holder may
 * still run. Both may be taken over.
 */
type LeaseState = 'free' | 'dead' | 'expired' | 'held';

/**
 * The state of a lease for somebody who wants to take it.
 *
 * @param unchanged for how long the reader has seen the same record, in milliseconds of the reader's own clock
 */
export function stateOf(record: LeaseRecord | undefined, unchanged: number, processOfHolder: ProcessState): LeaseState {
  if (record?.holder == null) return 'free';
  if (processOfHolder === 'gone') return 'dead';
  return unchanged > record.ttl_ms ? 'expired' : 'held';
}

/**
 * Whether a lease looks abandoned: its last renewal is longer ago than a lease lasts, or is in the future. Clocks may
 * differ, so that this is no reason to take the lease over, but a reason to watch it.
 *
 * @param allowance how far the two clocks may be apart, milliseconds
 */
export function looksAbandoned({ renewed, ttl_ms }: LeaseRecord, now: number, allowance = 0): boolean {
  return Math.abs(now - Date.parse(renewed)) > ttl_ms + allowance;
}

const KEY = 'lock';

/** What a lease needs of a store. */
export type LeaseStore = Pick<EnvironmentStore, 'location' | 'get' | 'put' | 'delete'>;

/** The lease record with the tag that the next version must be written against. */
export interface StoredLease {
  readonly record: LeaseRecord;
  readonly etag: string;
}

export async function readLease(store: LeaseStore): Promise<StoredLease | undefined> {
  const value = await store.get(KEY);
  return value && { record: decodeJson(leaseRecord, value.body, KEY), etag: value.etag };
}

/**
 * Writes the lease if the stored one is still `previous`. Undefined when somebody else was faster.
 *
 * After every failure the record is read back and compared, because the write may have succeeded although its reply was
 * lost.
 */
export async function replaceLease(
  store: LeaseStore,
  previous: StoredLease | undefined,
  record: LeaseRecord,
): Promise<StoredLease | undefined> {
  const body = encodeJson(record);
  try {
    const etag = await store.put(KEY, body, previous ? { etag: previous.etag } : { absent: true });
    return { record, etag };
  } catch (error) {
    const present = await store.get(KEY);
    if (present && Buffer.from(present.body).equals(body)) return { record, etag: present.etag };
    if (error instanceof StoreConflict) return undefined;
    throw error;
  }
}

/** Deletes the lease if this holder still has it. The next holder's token starts at 1 again. */
export async function deleteLease(store: LeaseStore, { nonce }: LockHolder): Promise<void> {
  if ((await readLease(store))?.record.holder?.nonce === nonce) await store.delete(KEY);
}

/** Moves the lock to another store. It is free there, and its fencing tokens go on growing. */
export async function handOverLease(from: EnvironmentStore, to: EnvironmentStore): Promise<void> {
  const present = await readLease(from);
  if (present) await to.put(KEY, encodeJson({ ...present.record, holder: null }));
}

/**
 * Watches a lease to find out whether its holder is alive. A live holder renews it long before it runs out, so a record
 * that stays the same for as long as a lease lasts has been abandoned. The time is measured on the watcher's own
 * monotonic clock: the clocks of two computers may differ by any amount and are never compared.
 */
export class LeaseWatch {
  #seen: { readonly etag: string; readonly since: number } | undefined;
  #renewed = false;

  /** @param uptime milliseconds of a clock that is never set */
  constructor(private readonly uptime: () => number = () => performance.now()) {}

  /** The current state of the lease. It is `held` also while it is not known yet whether the holder is alive. */
  async judge(lease: StoredLease | undefined): Promise<LeaseState> {
    const now = this.uptime();
    if (lease === undefined || this.#seen?.etag !== lease.etag) {
      this.#renewed = this.#seen !== undefined;
      this.#seen = lease && { etag: lease.etag, since: now };
    }
    const unchanged = this.#seen === undefined ? 0 : now - this.#seen.since;
    const holder = lease?.record.holder;
    return stateOf(lease?.record, unchanged, holder ? await processState(holder.process) : 'gone');
  }

  /** Whether the record was seen to change, which proves that its holder is alive, whatever the clocks say. */
  get renewed(): boolean {
    return this.#renewed;
  }
}
