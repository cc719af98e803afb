import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { ownProcess, Serializer } from '../lib/index.js';
import { QuorateError, reasonOf } from '../schema/index.js';
import { who } from './actor.js';
import {
  deleteLease,
  type LeaseRecord,
  type LeaseStore,
  LeaseWatch,
  type LockHolder,
  looksAbandoned,
  readLease,
  replaceLease,
  type StoredLease,
} from './lease.js';

export interface LockOptions {
  /** Id of the operation the lock is taken for, as in the journal: see `newOperationId`. */
  readonly operation: string;
  /**
   * Milliseconds that a lease lasts without a renewal. The holder looks six times in that period, and renews the lease
   * every second time. If it cannot, it stops when the lease ends.
   * @default 30000
   */
  readonly ttl?: number;
  /**
   * Milliseconds to wait for another holder before giving up. A lease that looks abandoned is watched for as long as a
   * lease lasts all the same, because only that shows whether it is.
   * @default 0
   */
  readonly wait?: number;
  /** Ends the waiting. */
  readonly signal?: AbortSignal;
  /**
   * Called once when a lease that looks abandoned is watched, which takes as long as a lease lasts. @default not called
   */
  readonly progress?: (line: string) => void;
  /**
   * Milliseconds since the epoch, for the times that a record shows to people.
   * @default Date.now
   */
  readonly clock?: () => number;
}

const RETRY = 250;

/** After so many conflicts over an unchanged lease, the storage is at fault, not a rival. */
const MOST_CONFLICTS = 20;

/** How often a holder looks at its lease while that lasts. */
const BEATS = 6;

/** The part of a lease after which it is renewed. It lies between two beats, so that jitter never delays a renewal. */
const RENEWAL_DUE = 1.5 / BEATS;

/** Two clocks seldom differ by more milliseconds. Good enough to show a holder, but not to take a lock over. */
const CLOCK_ALLOWANCE = 120_000;

/**
 * The right to change one environment: a lease in its store, with a fencing token that grows with every new holder.
 *
 * A holder can lose its lease without noticing (a laptop that slept). Therefore call {@link assertHeld} before every
 * step that changes something, and end long steps when {@link lost} fires: a holder whose store is unreachable cannot
 * see who has taken over, and counts as lost when its lease has run out.
 *
 * @example
 * const lock = await OperationLock.acquire(store, { operation: newOperationId('deploy') });
 * try {
 *   await lock.assertHeld();
 *   await removePeer(node);
 * } finally {
 *   await lock.release();
 * }
 */
export class OperationLock {
  private readonly loss = new AbortController();
  /** Rejects when the lock is lost. */
  private readonly gone: Promise<never>;
  private heartbeat: NodeJS.Timeout | undefined;
  /** Heartbeat, checks and release write the same record. Without turns, they would take each other for a rival. */
  private readonly turns = new Serializer();
  private released = false;
  /** Since when the store owes an answer, on the clock of `written`; null when it has given the last one. */
  private asked: number | null = null;

  private constructor(
    private readonly store: LeaseStore,
    private lease: StoredLease,
    readonly holder: LockHolder,
    private readonly clock: () => number,
    /** When this process began to write the current record, on a clock that is never set. */
    private written: number,
  ) {
    this.gone = new Promise((_, reject) => {
      this.loss.signal.addEventListener('abort', () => reject(this.loss.signal.reason));
    });
    this.gone.catch(() => {});
    this.beatIn(lease.record.ttl_ms / BEATS);
  }

  /**
   * Takes the lock, if need be from a holder that is dead or has not renewed in time.
   *
   * @throws QuorateError `QRT-LOCKED` naming the holder, when it is held and stays so for `wait`;
   * `QRT-STORE-CONDITIONS` when the storage rejects valid conditions.
   */
  static async acquire(store: LeaseStore, options: LockOptions): Promise<OperationLock> {
    const { operation, ttl = 30_000, wait = 0, signal, clock = Date.now, progress } = options;
    const deadline = performance.now() + wait;
    const watch = new LeaseWatch();
    let reported = false;
    const conflicts: (string | undefined)[] = [];
    for (;;) {
      const present = await readLease(store);
      const state = await watch.judge(present);
      if (state !== 'held') {
        const holder = await newHolder(operation, clock());
        const record = firstRecord(holder, (present?.record.token ?? 0) + 1, ttl);
        const begun = performance.now();
        const lease = await replaceLease(store, present, record);
        if (lease) return new OperationLock(store, lease, holder, clock, begun);
        conflicts.push(present?.etag);
        if (conflicts.filter((etag) => etag === present?.etag).length === MOST_CONFLICTS)
          throw conditionsError(store.location);
      } else if (present?.record.holder) {
        const { record } = present;
        const isWatched = !watch.renewed && looksAbandoned(record, clock());
        if (!isWatched && performance.now() >= deadline)
          throw lockedError(store.location, record, present.record.holder);
        if (isWatched && !reported) progress?.(watchingLine(record, present.record.holder));
        reported ||= isWatched;
      }
      const rest = deadline - performance.now();
      await delay(rest > 0 ? Math.min(RETRY, rest) : RETRY, undefined, signal ? { signal } : {});
    }
  }

  /** Fencing token: larger than that of every earlier holder, so that a late write of theirs can be refused. */
  get token(): number {
    return this.lease.record.token;
  }

  /** Aborted, with the error as its reason, as soon as the loss of the lease is noticed. */
  get lost(): AbortSignal {
    return this.loss.signal;
  }

  /**
   * Reads the lease from the store and checks that it is still ours. Renews it if that is due.
   *
   * @throws QuorateError `QRT-LOCK-LOST`; the caller stops before its next mutating step. Errors of the store are
   * passed on: a lease that cannot be read does not count as held, but may do so again until it has run out.
   */
  assertHeld(): Promise<void> {
    return Promise.race([this.turns.run(() => this.confirm()), this.gone]);
  }

  /**
   * Releases the lock. Idempotent. If the lock was lost or the store is unreachable, nothing is thrown: the lease
   * expires by itself.
   *
   * @param keepsToken false deletes the record, for a lock whose fencing token nobody uses. @default true
   */
  async release({ keepsToken = true } = {}): Promise<void> {
    clearTimeout(this.heartbeat);
    // The store may owe an answer for minutes.
    if (this.loss.signal.aborted) return;
    await this.turns.run(async () => {
      if (this.released) return;
      this.released = true;
      if (this.loss.signal.aborted) return;
      if (!keepsToken) return await deleteLease(this.store, this.holder).catch(() => undefined);
      const { record } = this.lease;
      await replaceLease(this.store, this.lease, { ...record, renewals: record.renewals + 1, holder: null }).catch(
        () => undefined,
      );
    });
  }

  /**
   * Milliseconds since the last renewal. Both clocks are needed: one may have been set, and the other stands still while
   * the computer sleeps. The one on which more time has passed counts.
   */
  private get age(): number {
    const byTheWall = Math.abs(this.clock() - Date.parse(this.lease.record.renewed));
    return Math.max(byTheWall, performance.now() - this.written);
  }

  private beatIn(ms: number): void {
    this.heartbeat = setTimeout(() => this.beat(), ms);
    this.heartbeat.unref();
  }

  /**
   * Renews the lease in time. When it has run out and the store still owes an answer, somebody else may have the lock. A
   * process that was stopped for that long asks once more: the lease may still be its own.
   */
  private beat(): void {
    const { ttl_ms } = this.lease.record;
    const patience = ttl_ms / BEATS;
    const silence = this.asked === null ? 0 : performance.now() - this.asked;
    const rest = ttl_ms - this.age;
    if (rest <= 0 && silence >= patience) {
      this.lose(runOutError(this.store.location, ttl_ms, 'it does not answer'));
      return;
    }
    this.assertHeld().catch(() => {});
    this.beatIn(Math.min(patience, rest > 0 ? rest : patience - silence));
  }

  private async confirm(): Promise<void> {
    this.loss.signal.throwIfAborted();
    this.asked ??= performance.now();
    try {
      await this.renew();
      this.asked = null;
    } catch (error) {
      const { ttl_ms } = this.lease.record;
      if (this.released || this.loss.signal.aborted || this.age < ttl_ms) throw error;
      throw this.lose(runOutError(this.store.location, ttl_ms, reasonOf(error)));
    }
  }

  private async renew(): Promise<void> {
    const present = await readLease(this.store);
    // The answer may come after the holder has given up. A renewal would then only keep others waiting.
    this.loss.signal.throwIfAborted();
    if (this.released || present?.record.holder?.nonce !== this.holder.nonce) throw this.taken(present?.record);
    this.lease = present;
    const { record } = present;
    if (this.age < record.ttl_ms * RENEWAL_DUE) return;
    const begun = performance.now();
    const renewed = { ...record, renewals: record.renewals + 1, renewed: new Date(this.clock()).toISOString() };
    const lease = await replaceLease(this.store, present, renewed);
    if (!lease) throw this.taken((await readLease(this.store))?.record);
    this.lease = lease;
    this.written = begun;
  }

  private taken(present: LeaseRecord | undefined): Error {
    return this.lose(lostError(this.store.location, this.token, present));
  }

  private lose(error: Error): Error {
    clearTimeout(this.heartbeat);
    if (!this.released) this.loss.abort(error);
    return error;
  }
}

/**
 * The current holder, to be shown to people; undefined when nobody holds the lock, and when its holder is dead.
 *
 * @param watch for callers who ask again and again: it soon shows that a holder on another host has died
 */
export async function currentHolder(
  store: LeaseStore,
  watch: LeaseWatch = new LeaseWatch(),
): Promise<LockHolder | undefined> {
  const lease = await readLease(store);
  if ((await watch.judge(lease)) !== 'held' || !lease?.record.holder) return undefined;
  return looksAbandoned(lease.record, Date.now(), CLOCK_ALLOWANCE) ? undefined : lease.record.holder;
}

function watchingLine({ ttl_ms }: LeaseRecord, { who, operation }: LockHolder): string {
  return `the lock of ${who} (operation ${operation}) looks abandoned: it is watched for ${ttl_ms / 1000} s before it is taken over`;
}

async function newHolder(operation: string, now: number): Promise<LockHolder> {
  return {
    nonce: randomBytes(8).toString('hex'),
    who: who(),
    host: hostname(),
    pid: process.pid,
    since: new Date(now).toISOString(),
    operation,
    process: await ownProcess(),
  };
}

function firstRecord(holder: LockHolder, token: number, ttl_ms: number): LeaseRecord {
  return { schema: 1, token, renewals: 0, renewed: holder.since, ttl_ms, holder };
}

function describe(holder: LockHolder): string {
  return `${holder.who} (process ${holder.pid}, operation ${holder.operation}) since ${holder.since}`;
}

/** The second caller is told who holds the lock, since when, and how it gets free by itself. */
function lockedError(location: string, record: LeaseRecord, holder: LockHolder): QuorateError {
  return new QuorateError(
    'QRT-LOCKED',
    `${location} is locked by ${describe(holder)}; its lease was renewed at ${record.renewed}`,
    `Wait until it is done, or stop that process. If it has died, its lease expires ${record.ttl_ms / 1000} s after its last renewal; then run the command again.`,
  );
}

/** A holder that lost its lease must not take another mutating step. */
function lostError(location: string, token: number, present: LeaseRecord | undefined): QuorateError {
  const now = present?.holder ? `it is held by ${describe(present.holder)}` : 'nobody holds it now';
  return new QuorateError(
    'QRT-LOCK-LOST',
    `the lock of ${location} was held with token ${token} and is lost (current token ${present?.token ?? 'none'}): ${now}`,
    'Nothing more was changed after the loss. Wait until the other operation is done, then run the command again: it continues where it stopped.',
  );
}

/** Whoever waited for this lease may have the lock by now, and the store does not tell. */
function runOutError(location: string, ttl: number, reason: string): QuorateError {
  return new QuorateError(
    'QRT-LOCK-LOST',
    `the lock of ${location} could not be renewed for ${ttl / 1000} s, so that others may have taken it over: ${reason}`,
    'Nothing more was changed after that. When the store can be reached again, run the command again: it continues where it stopped.',
  );
}

function conditionsError(location: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-CONDITIONS',
    `${location} cannot hold a lock: it keeps rejecting a conditional write, although the lock is unchanged`,
    'Ceph does that once versioning is enabled. Copy the objects to a bucket without versioning, and put its name into cdktf.json.',
  );
}
