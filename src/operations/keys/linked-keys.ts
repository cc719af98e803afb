// A recovery record gives the root key to whoever knows the recovery key, so replacing one of them alone closes nothing
// (decision 085).
import * as z from 'zod';
import { confirmedKeys, hasRecoveryRecords, type JobContext } from '../../cluster/index.js';
import { QuorateError } from '../../schema/index.js';

const DOCUMENT = 'rekey/linked';
const linked = z.object({ generation: z.string() });

/** Notes that records are about to have a new root key under the current recovery key. */
export async function noteLinkedRootKey({ access, spec }: JobContext): Promise<void> {
  if (!hasRecoveryRecords(spec)) return;
  await access.working.write(DOCUMENT, { generation: (await confirmedKeys(access, spec)).generation });
}

/** Whether the root key was rotated while these shares were in use, so that their rekey has to rotate it again. */
export async function isRootKeyLinked({ access }: JobContext, generation: string): Promise<boolean> {
  return (await access.working.read(DOCUMENT, linked))?.generation === generation;
}

/**
 * The leader creates no record while it has a rekey, but a new leader knows of none.
 *
 * @param id of the snapshot that ends the rekey's rotation
 * @throws QuorateError `QRT-NOT-REACHED`
 */
export async function assertUnlinked({ access, spec }: JobContext, id: string): Promise<void> {
  if ((await access.snapshots.find(id)).recovery_record === undefined) return;
  throw new QuorateError(
    'QRT-NOT-REACHED',
    `leadership moved during the rekey, and the former shares open the snapshot ${id}, which has the new root key`,
    `The holders repeat \`quorate keys rekey ${spec.environment}\`.`,
  );
}
