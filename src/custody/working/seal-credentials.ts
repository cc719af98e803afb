import * as z from 'zod';
import { QuorateError } from '../../schema/index.js';
import type { WorkingStore } from './working-store.js';

const document = z.object({ credentials: z.string().min(1) });
const nameOf = (id: string) => `keys/seal-credentials-${id}`;

/**
 * Stores credentials for the key service of a seal. Nodes learn of new ones only by a new id, so those of an id never
 * change.
 *
 * @returns whether they were not there before
 * @throws QuorateError `QRT-SEAL-CREDENTIALS` when others are stored under this id
 */
export async function keepSealCredentials(working: WorkingStore, id: string, credentials: string): Promise<boolean> {
  let isNew = false;
  const kept = await working.ensure(nameOf(id), document, async () => {
    isNew = true;
    return { credentials };
  });
  if (kept.credentials === credentials) return isNew;
  throw new QuorateError(
    'QRT-SEAL-CREDENTIALS',
    `other credentials are stored as ${id} in ${working.location}, and nodes may have them`,
    'Nothing was changed. Store these under another `--id`, and name it in the stack: credentialsId.',
  );
}

/** What is stored under this id, for a seal or for the storage of snapshots; undefined for nothing. */
export async function storedCredentials(working: WorkingStore, id: string): Promise<string | undefined> {
  return (await working.read(nameOf(id), document))?.credentials;
}

/** @throws QuorateError `QRT-SEAL-CREDENTIALS` when none are stored under this id */
export async function sealCredentials(working: WorkingStore, id: string): Promise<string> {
  const kept = await storedCredentials(working, id);
  if (kept !== undefined) return kept;
  throw new QuorateError(
    'QRT-SEAL-CREDENTIALS',
    `the seal needs the credentials ${id}, and none of that name are in ${working.location}`,
    `Nothing was changed. Store them with \`quorate keys credentials ENV --id ${id}\`, their file on standard input; then deploy again.`,
  );
}
