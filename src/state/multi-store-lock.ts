import type { EnvironmentStore } from './environment-store.js';
import { type LockOptions, OperationLock } from './operation-lock.js';

/** The right to change an environment until it is released or lost: see {@link OperationLock}. */
export type HeldLock = Pick<OperationLock, 'token' | 'lost' | 'assertHeld' | 'release'>;

/**
 * Holds the locks of several stores as one: that of an environment, and that of the directory from which the environment
 * was copied, because the operators of both work on the same machines.
 */
export class MultiStoreLock implements HeldLock {
  readonly lost: AbortSignal;

  private constructor(
    /** Fencing token of the first store. */
    readonly token: number,
    private readonly locks: readonly OperationLock[],
  ) {
    this.lost = AbortSignal.any(locks.map(({ lost }) => lost));
  }

  /**
   * Takes the lock of every store, always in the same order, so that one of two competing callers gets them all.
   *
   * @param own the store whose fencing token counts
   * @throws QuorateError `QRT-LOCKED` naming the holder of the first lock that is taken; no lock is kept then.
   */
  static async acquire(
    own: EnvironmentStore,
    others: readonly EnvironmentStore[],
    options: LockOptions,
  ): Promise<MultiStoreLock> {
    const stores = [own, ...others].sort((a, b) => (a.location < b.location ? -1 : 1));
    const held = new Map<EnvironmentStore, OperationLock>();
    try {
      for (const store of stores) held.set(store, await OperationLock.acquire(store, options));
    } catch (error) {
      await Promise.all([...held.values()].map((lock) => lock.release()));
      throw error;
    }
    return new MultiStoreLock(held.get(own)?.token ?? 0, [...held.values()]);
  }

  /** @throws QuorateError `QRT-LOCK-LOST` when one of the locks is lost. */
  async assertHeld(): Promise<void> {
    await Promise.all(this.locks.map((lock) => lock.assertHeld()));
  }

  async release(): Promise<void> {
    await Promise.all(this.locks.map((lock) => lock.release()));
  }
}
