import {
  assertLed,
  chooseSnapshot,
  type DowngradeRecord,
  lossOf,
  type PlanContext,
  readPlanContext,
  remember,
} from '../../cluster/index.js';
import { compareVersions, QuorateError } from '../../schema/index.js';
import { who } from '../../state/index.js';
import type { Job, Preparation } from '../job/job.js';

/**
 * Allows the next deploy to go back to the snapshot's older version; that deploy ends by restoring the snapshot. Until
 * then the cluster does not change, and a deploy of its current version withdraws the permission.
 *
 * @param id of a snapshot of an older version
 */
export function returnJob(id: string): Preparation<DowngradeRecord> {
  return async (context): Promise<Job<DowngradeRecord>> => {
    const planContext = await readPlanContext(context);
    assertLed(planContext);
    assertHasLed(planContext);
    const { manifest } = await chooseSnapshot(context, planContext, id, planContext.observed.cluster?.clusterId ?? '');
    const wanted: DowngradeRecord = { by: who(), snapshot: manifest.id, version: manifest.engine.version, done: false };
    return {
      steps: [
        {
          step: { type: 'accept-loss', version: wanted.version },
          reason: `${lossOf(manifest, planContext).text}, and all writes until the deploy that restores the snapshot`,
          run: () => remember(context, (opState) => ({ ...opState, returnTo: wanted })),
        },
      ],
      conclude: async () => wanted,
    };
  };
}

/** Refuses when the newer version has never led: then going back loses nothing and needs no restore. */
function assertHasLed({ desired, observed }: PlanContext): void {
  const { version } = desired.engine;
  const history = observed.cluster?.membership?.versionHistory ?? [];
  if (history.some((active) => compareVersions(active, version) === 0)) return;
  throw new QuorateError(
    'QRT-RESTORE-NEEDLESS',
    `no node of ${version} has been the leader: nothing has to be restored`,
    `quorate rollback ${desired.environment} removes the new nodes and loses nothing.`,
  );
}
