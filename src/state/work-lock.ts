// The work lock keeps a deploy and the service apart. Terraform's lock is free between plan and apply, and the
// environment's lock is taken only for a convergence. The work lock lasts from a deploy's first moment to its last.
import type { EnvironmentStore } from './environment-store.js';
import type { LeaseStore, LockHolder } from './lease.js';
import { currentHolder, type LockOptions, OperationLock } from './operation-lock.js';

const KEY = 'cluster/work';

/**
 * Takes the work lock. Its release leaves nothing in the store.
 *
 * @returns the function that releases it
 * @throws QuorateError `QRT-LOCKED`
 */
export async function acquireWorkLock(store: EnvironmentStore, options: LockOptions): Promise<() => Promise<void>> {
  const lock = await OperationLock.acquire(leaseIn(store), options);
  return async () => await lock.release({ keepsToken: false });
}

/** Who holds the work lock now. */
export function workLockHolder(store: EnvironmentStore): Promise<LockHolder | undefined> {
  return currentHolder(leaseIn(store));
}

function leaseIn(store: EnvironmentStore): LeaseStore {
  return {
    location: store.location,
    get: () => store.get(KEY),
    put: (_, body, condition) => store.put(KEY, body, condition),
    delete: () => store.delete(KEY),
  };
}
