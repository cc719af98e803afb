import { assertLed, type JobContext, type Loss, readPlanContext } from '../../cluster/index.js';
import type { SnapshotManifest } from '../../schema/index.js';

/** What a restore did. */
export interface Restored {
  readonly snapshot: string;
  /** Id of the snapshot taken just before; null when there was no cluster left to take it from. */
  readonly safety_snapshot: string | null;
  readonly cluster_id: string;
  readonly lost: Loss;
  readonly leader: string;
  readonly voters: readonly string[];
  /** From the request to restore until every voter was verified to serve, milliseconds. */
  readonly recovery_ms: number;
}

/** Reports a restore that has ended, with the current leader and voters. */
export async function restoredReport(
  context: JobContext,
  { id, cluster_id }: SnapshotManifest,
  done: Pick<Restored, 'safety_snapshot' | 'lost' | 'recovery_ms'>,
): Promise<Restored> {
  const after = await readPlanContext(context);
  return {
    snapshot: id,
    safety_snapshot: done.safety_snapshot,
    cluster_id,
    lost: done.lost,
    leader: assertLed(after),
    voters: after.voters,
    recovery_ms: Math.round(done.recovery_ms),
  };
}
