import { assertLed, contextOnceLed, snapshot } from '../../cluster/index.js';
import type { SnapshotManifest } from '../../schema/index.js';
import type { Job, Preparation } from '../job/job.js';

/** Takes a snapshot of the active node, verifies it and keeps it. */
export function takeSnapshotJob(reason: string): Preparation<SnapshotManifest> {
  return async (context): Promise<Job<SnapshotManifest>> => {
    const leader = assertLed(await contextOnceLed(context));
    let taken: SnapshotManifest | undefined;
    return {
      steps: [
        {
          step: { type: 'take-snapshot', verify: true },
          reason: `${leader} is the leader and has every acknowledged write`,
          run: async (ctx) => {
            taken = await snapshot(ctx, 'manual', reason);
          },
        },
      ],
      conclude: async () => {
        if (taken) return taken;
        throw new Error('a snapshot was taken once its step has run');
      },
    };
  };
}
