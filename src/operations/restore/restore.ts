import type { ClusterAccess, ClusterSpec, PlanContext } from '../../cluster/index.js';
import {
  activeEngine,
  assertLed,
  assertOneVersion,
  type ChosenSnapshot,
  chooseSnapshot,
  contextOnceLed,
  ExternalCheck,
  ensureLocal,
  externalLines,
  holdersOf,
  listAs,
  lossOf,
  restoreSnapshot,
  snapshot,
  storedSnapshots,
} from '../../cluster/index.js';
import { hasSecondary, OUTSIDE, QuorateError, type SnapshotManifest, type StepRecord } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { lostCluster } from './lost-cluster.js';
import { type Restored, restoredReport } from './report.js';
import { endOfTotalLoss, isEndOfTotalLoss, totalLossJob } from './total-loss.js';

/**
 * Restores a snapshot of this cluster: into the running cluster, after a safety snapshot of its current data, or into
 * empty machines when everything was lost.
 *
 * @param id of the snapshot, or `latest`
 * @param declaredLost machines that will not come back, as the operator says (law 9)
 */
export function restoreJob(id: string, declaredLost: readonly string[] = []): Preparation<Restored> {
  return async (context, interrupted): Promise<Job<Restored>> => {
    const planContext = await contextOnceLed(context);
    assertNotWaiting(context.spec, planContext);
    const begunWith = id === 'latest' && interrupted.length > 0 ? await namedIn(context.access, interrupted) : null;
    const wanted = begunWith ?? id;
    const gone = await lostCluster(context, planContext, declaredLost);
    if (gone !== null) return await totalLossJob(context, planContext, gone, wanted);
    const leader = assertLed(planContext);
    assertOneVersion(planContext);
    const fitting = await chooseSnapshot(context, planContext, wanted, planContext.observed.cluster?.clusterId ?? '');
    const { manifest } = fitting;
    if (isEndOfTotalLoss(planContext, manifest, interrupted)) return endOfTotalLoss(planContext, manifest, interrupted);
    return ofTheRunning(planContext, leader, fitting, begunWith !== null);
  };
}

/** Machines that wait for a cluster have no keys in custody, so only `quorate adopt` can restore into them. */
function assertNotWaiting({ standby_of, environment }: ClusterSpec, { observed }: PlanContext): void {
  if (standby_of !== OUTSIDE || observed.custody.state !== 'none') return;
  throw new QuorateError(
    'QRT-ADOPT',
    `${environment} has no cluster yet: its machines are on standby`,
    `Restore the snapshot from its file: \`npx quorate adopt ${environment} --snapshot FILE\`. Nothing was changed.`,
  );
}

function ofTheRunning(
  planContext: PlanContext,
  leader: string,
  fitting: ChosenSnapshot,
  isAgain: boolean,
): Job<Restored> {
  const { manifest, former } = fitting;
  const lost = lossOf(manifest, planContext);
  const needs = former === null ? '' : `; ${holdersOf(former)}`;
  const again = isAgain ? 'an interrupted restore began with it; ' : '';
  let safety: SnapshotManifest | undefined;
  let recovery: number | undefined;
  let check: ExternalCheck | undefined;
  const steps: JobStep[] = [
    {
      step: { type: 'take-safety-snapshot', before: manifest.id },
      reason: `the current data is replaced: ${lost.text}`,
      run: async (ctx) => {
        await ensureLocal(ctx.access, manifest);
        safety = await snapshot(ctx, 'safety', `before the restore of ${manifest.id}`);
      },
    },
    {
      step: { type: 'restore-cluster', snapshot: manifest.id },
      reason: `${again}it was taken from this cluster at ${manifest.taken}; ${leader} stays the leader, writes stop for about six seconds${needs}`,
      details: async (ctx) => externalLines(await new ExternalCheck(ctx, manifest).preview()),
      run: async (ctx) => {
        check = new ExternalCheck(ctx, manifest, safety?.id);
        recovery = await check.before(() => restoreSnapshot(ctx, fitting));
      },
    },
    ...(hasSecondary(planContext.wanted) ? [listNonVoters(planContext)] : []),
  ];
  return {
    steps,
    conclude: async (ctx) =>
      await restoredReport(
        ctx,
        manifest,
        { safety_snapshot: safety?.id ?? null, lost, recovery_ms: recovery ?? 0 },
        check,
      ),
  };
}

function listNonVoters({ voting, following, members }: PlanContext): JobStep {
  return {
    step: { type: 'list-followers' },
    reason: 'the snapshot has the list of non-voters from when it was taken, and autopilot acts on it',
    run: async (ctx) => {
      const engine = await activeEngine(ctx);
      for (const id of voting.filter((one) => members.has(one))) await listAs(engine, id, 'voter');
      for (const id of following.filter((one) => members.has(one))) await listAs(engine, id, 'follower');
    },
  };
}

/**
 * The snapshot that an interrupted run had begun to restore. `latest` would now mean another one: the safety snapshot
 * that this run took.
 */
async function namedIn(access: ClusterAccess, interrupted: readonly StepRecord[]): Promise<string | null> {
  const { kept } = await storedSnapshots(access);
  const named = kept.find(({ manifest }) =>
    interrupted.some(({ snapshot, before }) => [snapshot, before].includes(manifest.id)),
  );
  return named?.manifest.id ?? null;
}
