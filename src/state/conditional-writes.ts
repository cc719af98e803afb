import { randomBytes } from 'node:crypto';
import { onCode, QuorateError } from '../schema/index.js';
import type { EnvironmentStore, PutCondition } from './environment-store.js';

/**
 * Checks that the storage evaluates the conditions of writes. Some servers with the API of S3 accept the headers and
 * ignore them: there every operator would get the lock.
 *
 * @throws QuorateError `QRT-STORE-CONDITIONS`, `QRT-STORE`
 */
export async function assertConditionalWrites(store: EnvironmentStore): Promise<void> {
  const key = `working/check-${randomBytes(4).toString('hex')}`;
  const isWritten = (condition: PutCondition) =>
    store.put(key, randomBytes(16), condition).then(() => true, onCode(false, 'QRT-STORE-CONFLICT'));
  const etag = await store.put(key, randomBytes(16));
  try {
    if (await isWritten({ absent: true })) throw cannotHoldLock(store.location, 'it ignores If-None-Match');
    if (!(await isWritten({ etag }))) throw cannotHoldLock(store.location, 'it rejects If-Match with the current ETag');
    if (await isWritten({ etag })) throw cannotHoldLock(store.location, 'it ignores If-Match');
  } finally {
    await store.erase(key).catch(() => undefined);
  }
}

/** The error for storage without working conditional writes. */
export function cannotHoldLock(location: string, reason: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-CONDITIONS',
    `${location} cannot hold a lock: ${reason}`,
    'Nothing was moved. Use storage with conditional writes (on Ceph and at Hetzner, a bucket that never had versioning), or a directory on a server: --ssh HOST:/PATH.',
  );
}
