import { QuorateError, reasonOf } from '../../schema/index.js';
import type { SnapshotCopies } from '../../snapshots/index.js';
import type { StepContext } from '../steps/context.js';

/** What an agent finds wrong with a snapshot: another way would not change it. */
const VERDICTS = new Set(['QRT-SNAPSHOT-BROKEN', 'QRT-SNAPSHOT-BACKWARDS']);

/**
 * Moves a snapshot between this host and a machine through object storage, where machines are reached only by an
 * EC2 Instance Connect endpoint: Amazon slows large transfers through it down.
 *
 * @param clusterId of the snapshot
 * @returns null when the snapshot has to take the same way as every other request: machines are reached directly, the
 * stack has no storage, or the storage fails, which `progress` tells
 */
export async function throughStorage<T>(
  { access: { platform }, signal, progress }: Pick<StepContext, 'access' | 'signal' | 'progress'>,
  clusterId: string,
  move: (copies: SnapshotCopies) => Promise<T | null>,
): Promise<T | null> {
  const copies = await platform.snapshotStorage(clusterId);
  if (copies === null) return null;
  try {
    return await move(copies);
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof QuorateError && VERDICTS.has(error.code)) throw error;
    progress(`${reasonOf(error)}: the snapshot goes through the Instance Connect endpoint, which takes longer`);
    return null;
  } finally {
    await copies.close();
  }
}
