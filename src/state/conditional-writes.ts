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
    if (await isWritten({ absent: true })) throw unsupported(store, 'it ignores If-None-Match');
    if (!(await isWritten({ etag }))) throw unsupported(store, 'it rejects If-Match with the current ETag');
    if (await isWritten({ etag })) throw unsupported(store, 'it ignores If-Match');
  } finally {
    await store.erase(key).catch(() => undefined);
  }
}

function unsupported({ location }: EnvironmentStore, reason: string): QuorateError {
  return new QuorateError(
    'QRT-STORE-CONDITIONS',
    `${location} cannot hold a lock: ${reason}`,
    'Nothing was moved. Use storage with conditional writes (on Ceph, a bucket that never had versioning), or a directory on a server: --ssh HOST:/PATH.',
  );
}
