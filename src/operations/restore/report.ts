import {
  assertLed,
  ExternalCheck,
  type ExternalReport,
  type Loss,
  readPlanContext,
  type StepContext,
} from '../../cluster/index.js';
import type { SnapshotManifest } from '../../schema/index.js';

/** What a restore did. */
export interface Restored {
  readonly snapshot: string;
  /** Id of the snapshot taken just before; null when there was no cluster left to take it from. */
  readonly safety_snapshot: string | null;
  readonly cluster_id: string;
  readonly lost: Loss;
  readonly external: ExternalReport;
  readonly leader: string;
  readonly voters: readonly string[];
  /** From the request to restore until every voter was verified to serve, milliseconds. */
  readonly recovery_ms: number;
}

/** Reports a restore that has ended, with the current leader and voters. @param check none after a total loss */
export async function restoredReport(
  context: StepContext,
  { id, cluster_id, taken }: SnapshotManifest,
  done: Pick<Restored, 'safety_snapshot' | 'lost' | 'recovery_ms'>,
  check?: ExternalCheck,
): Promise<Restored> {
  const after = await readPlanContext(context);
  return {
    snapshot: id,
    safety_snapshot: done.safety_snapshot,
    cluster_id,
    lost: done.lost,
    external: await (check?.finish() ?? new ExternalCheck(context, { id, taken }).withoutComparison()),
    leader: assertLed(after),
    voters: after.voters,
    recovery_ms: Math.round(done.recovery_ms),
  };
}
