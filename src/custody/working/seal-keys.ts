import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { QuorateError, type SealKey, sealKey } from '../../schema/index.js';
import type { WorkingStore } from './working-store.js';

const KEY_BYTES = 32;
const DOCUMENT = 'keys/seal';
/** Newest first. */
const document = z.object({ keys: z.array(sealKey).min(1) });

/**
 * Creates the key of a static seal with this id if there is none. For the holder of the lock, before any node is
 * configured. No key is ever deleted, because older snapshots need it.
 *
 * @param existing the key of an adopted cluster, as base64
 * @throws QuorateError `QRT-SEAL-CREDENTIALS` when the store has another key with its id
 */
export async function ensureStaticSealKey(working: WorkingStore, id: string, existing?: string): Promise<void> {
  const keys = (await working.read(DOCUMENT, document))?.keys ?? [];
  const kept = keys.find((key) => key.id === id)?.key;
  if (kept !== undefined && kept !== (existing ?? kept)) {
    throw new QuorateError(
      'QRT-SEAL-CREDENTIALS',
      `another key of a static seal is stored as ${id} in ${working.location}`,
      'Nothing was changed. Adopt the cluster into an environment with another name.',
    );
  }
  if (kept !== undefined) return;
  const made = { id, key: existing ?? randomBytes(KEY_BYTES).toString('base64') };
  await working.write(DOCUMENT, { keys: [made, ...keys] });
}

/**
 * The keys that a node needs for a static seal: the key with this id, and the newest other one, with which the storage
 * may still be sealed.
 *
 * @throws QuorateError `QRT-SEAL-KEY-LOST` when there is no key with this id
 */
export async function staticSealKeys(working: WorkingStore, id: string): Promise<readonly SealKey[]> {
  const keys = (await working.read(DOCUMENT, document))?.keys ?? [];
  const wanted = keys.filter((key) => key.id === id);
  if (wanted.length > 0) return [...wanted, ...keys.filter((key) => key.id !== id).slice(0, 1)];
  throw new QuorateError(
    'QRT-SEAL-KEY-LOST',
    `the key ${id} of the static seal is not in ${working.location}`,
    'Deploy from the project whose store has it. Without that key the storage and its snapshots cannot be opened.',
  );
}
