import { googleApi } from '../../cloud-clients/google/index.js';
import { nullOn } from '../../lib/index.js';
import type { Account, StoredObject } from '../platform.js';
import { permissions } from './permissions.js';
import { keyState, preflight } from './preflight.js';

/** The project that a stack names. */
export const googleAccount: Account = { preflight, permissions, isWhole };

/** Knows the objects that stacks protect: keys and buckets. */
async function isWhole({ type, id }: StoredObject): Promise<boolean> {
  if (type === 'google_kms_crypto_key') return (await keyState(id)) === 'ENABLED';
  return (
    type === 'google_storage_bucket' &&
    Boolean(await googleApi('storage', `storage/v1/b/${id}`).catch(nullOn(403, 404)))
  );
}
