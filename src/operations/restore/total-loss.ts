import type { JobContext, PlanContext, StepContext } from '../../cluster/index.js';
import {
  awaitReplaced,
  chooseSnapshot,
  configure,
  ensureLocal,
  externalLines,
  forgetLostNodes,
  giveKeyOfSnapshot,
  holdersOf,
  lossOf,
  RESTORED_MS,
  recordedWith,
  sendAhead,
  upload,
} from '../../cluster/index.js';
import type { CustodyEvent } from '../../custody/index.js';
import { HUNG_MS } from '../../engine/index.js';
import { isOfType, isStep, QuorateError, type SnapshotManifest, type StepRecord } from '../../schema/index.js';
import type { Job, JobStep } from '../job/job.js';
import { joinRemaining } from '../job/join-remaining.js';
import type { LostCluster } from './lost-cluster.js';
import { type Restored, restoredReport } from './report.js';
import { discardThrowaway, initializeThrowaway, type Throwaway } from './throwaway.js';

/**
 * Restores the snapshot into an empty node and restarts it. From then on this node alone is the cluster.
 *
 * @param record what custody then has to record of the cluster's keys: {@link recordedWith}, or nothing for a cluster
 * whose keys are taken into custody later
 * @param clusterId null when only the restored engine can tell it. @default that of the manifest
 */
export async function restoreAlone(
  ctx: StepContext,
  firstNode: string,
  manifest: SnapshotManifest,
  record: readonly CustodyEvent[],
  clusterId: string | null = manifest.cluster_id,
): Promise<void> {
  await ensureLocal(ctx.access, manifest);
  const throwaway = await restoreIntoEmpty(ctx, firstNode, manifest, clusterId);
  for (const event of record) await ctx.access.sealed.apply(event);
  await ctx.access.snapshots.beginAnew();
  const agent = await ctx.access.platform.agent(firstNode);
  await agent.restart();
  await agent.forgetInitialization(throwaway.operation);
  await forgetLostNodes(ctx);
  ctx.access.logins.forget();
}

/**
 * Restores a lost cluster into empty machines. One of them takes the snapshot and restarts, or the others would stay
 * sealed forever. Only then do the others join. Until then the restore can begin again without any loss.
 */
export async function totalLossJob(
  context: JobContext,
  planContext: PlanContext,
  { clusterId, firstNode, leftovers, lost: given }: LostCluster,
  id: string,
): Promise<Job<Restored>> {
  const fitting = await chooseSnapshot(context, planContext, id, clusterId);
  const { manifest, former } = fitting;
  const lost = lossOf(manifest, planContext);
  const needs = former === null ? '' : `; ${holdersOf(former)}`;
  let began = 0;
  const steps: JobStep[] = [
    ...[...leftovers].map(([node, operation]) => ({
      step: { type: 'discard-try', node } as const,
      reason: 'it was initialized for a restore that was not finished, and holds nothing of the cluster',
      run: async (ctx: Parameters<JobStep['run']>[0]) => await discardThrowaway(ctx, node, operation),
    })),
    {
      step: { type: 'restore-into', snapshot: manifest.id, node: firstNode },
      reason: `every node is empty and cluster ${clusterId} is only in its snapshots; ${lost.text}${needs}`,
      details: async () => externalLines({ effects: [], not_compared: 'the mounts are known only after the restore' }),
      run: async (ctx) => {
        began = performance.now();
        await forgetLostNodes(ctx, given);
        await restoreAlone(ctx, firstNode, manifest, recordedWith(fitting));
      },
    },
    joinRemaining,
  ];
  return {
    steps,
    conclude: async (ctx) =>
      await restoredReport(ctx, manifest, { safety_snapshot: null, lost, recovery_ms: performance.now() - began }),
  };
}

/** Whether a restore of this snapshot after a total loss was interrupted once its first node led, alone. */
export function isEndOfTotalLoss(
  { leader }: PlanContext,
  manifest: SnapshotManifest,
  interrupted: readonly StepRecord[],
): boolean {
  const begun = interrupted.filter((step) => isOfType(step, 'restore-into') && step['snapshot'] === manifest.id);
  return begun.length > 0 && (isJoining(interrupted) || begun.some(({ node }) => node === leader));
}

/** Finishes such an interrupted restore; what was written since is kept. */
export function endOfTotalLoss(
  planContext: PlanContext,
  manifest: SnapshotManifest,
  interrupted: readonly StepRecord[],
): Job<Restored> {
  const began = performance.now();
  const lost = lossOf(manifest, { ...planContext, observed: { ...planContext.observed, cluster: null } });
  return {
    steps: isJoining(interrupted) ? [joinRemaining] : [forget, joinRemaining],
    conclude: async (ctx) =>
      await restoredReport(ctx, manifest, { safety_snapshot: null, lost, recovery_ms: performance.now() - began }),
  };
}

const forget: JobStep = {
  step: { type: 'forget-cluster' },
  reason: 'the recorded members no longer exist',
  run: async (ctx) => await forgetLostNodes(ctx),
};

function isJoining(interrupted: readonly StepRecord[]): boolean {
  return interrupted.some((step) => isStep(step, joinRemaining.step));
}

/**
 * Initializes the node as a throwaway cluster, and returns once its engine has the snapshot's storage. An engine that
 * deadlocks holds nothing of value, so it is wiped for a second attempt. That one may stay silent for the full time,
 * in case the engine was only slow.
 *
 * With an auto-seal, the engine checks that its key opens the snapshot before it replaces anything. With Shamir, the
 * shares of the throwaway cannot open it, so that the restore is forced; the manifest says which shares are needed.
 */
async function restoreIntoEmpty(
  ctx: StepContext,
  node: string,
  manifest: SnapshotManifest,
  clusterId: string | null,
  hungMs = HUNG_MS,
): Promise<Throwaway> {
  const { signal } = ctx;
  const isMixed = await giveKeyOfSnapshot(ctx, manifest, { empty: node });
  await configure(ctx, node);
  const throwaway = await initializeThrowaway(ctx, node);
  const { engine } = throwaway;
  const own = clusterId === null ? (await engine.sealStatus({ signal })).cluster_id : undefined;
  const agent = await sendAhead(ctx, node, manifest);
  await upload(ctx, manifest, { engine, agent, force: isMixed || manifest.seal.type === 'shamir' });
  const outcome = await awaitReplaced(
    async (request) => {
      // The engine seals itself when the snapshot needs another key than the current one.
      const { sealed, cluster_id: id } = await engine.sealStatus(request);
      return sealed || (clusterId === null ? id !== undefined && id !== own : id === clusterId);
    },
    hungMs,
    signal,
  );
  if (outcome === 'replaced') return throwaway;
  if (outcome === 'hung') {
    ctx.progress(`${node} accepted the snapshot and then did not answer for ${hungMs / 1000} s; trying once more`);
    await ctx.lock.assertHeld();
    await discardThrowaway(ctx, node, throwaway.operation);
    return await restoreIntoEmpty(ctx, node, manifest, clusterId, Number.POSITIVE_INFINITY);
  }
  throw new QuorateError(
    'QRT-NOT-REACHED',
    `the engine accepted snapshot ${manifest.id}, but was not ${clusterId === null ? 'its cluster' : `cluster ${clusterId}`} within ${RESTORED_MS / 60_000} min`,
    `Check \`quorate logs ${ctx.spec.environment}\`; the restore can be run again.`,
  );
}
