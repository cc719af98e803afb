import { assertLed, contextOnceLed, snapshot } from '../../cluster/index.js';
import type { SnapshotManifest } from '../../schema/index.js';
import { type Job, jobEndingWith, type Preparation } from '../job/job.js';

/** Takes a snapshot of the active node, verifies it and keeps it. */
export function takeSnapshotJob(reason: string): Preparation<SnapshotManifest> {
  return async (context): Promise<Job<SnapshotManifest>> => {
    const leader = assertLed(await contextOnceLed(context));
    return jobEndingWith({
      step: { type: 'take-snapshot', verify: true },
      reason: `${leader} is the leader and has every acknowledged write`,
      run: (ctx) => snapshot(ctx, 'manual', reason),
    });
  };
}
