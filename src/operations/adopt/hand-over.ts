import {
  converge,
  type JobContext,
  readPlanContext,
  runtimeConfigurationOf,
  SNAPSHOT_MS,
  setUp,
  untilIntact,
} from '../../cluster/index.js';
import { waitUntil } from '../../lib/index.js';
import { QuorateError, type SnapshotManifest, sealKeyOf } from '../../schema/index.js';
import { who } from '../../state/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { joinRemaining } from '../job/join-remaining.js';
import type { Adopted } from './from-snapshot.js';
import type { OldServer } from './in-place/old-server.js';
import { takeOverServer } from './in-place/port-handover.js';
import { remember, restoreSettings } from './join.js';
import { hasAdopted, keepKeys } from './keys.js';
import { joiningOf } from './leave.js';
import { type AdoptionContext, giveVotes, type RunContext, takeOut, votesLast } from './members.js';
import { leavingOrder, type MixedCluster, type MixedView, votesAfter } from './mixed-cluster.js';

/** The result of taking a running cluster over. */
export interface HandedOver extends Adopted {
  /** The former members, whose machines their owner can stop now. */
  readonly stop: readonly { readonly id: string; readonly address: string }[];
}

/**
 * Takes over the cluster that the machines of this environment have joined: its other members leave one by one, its
 * leader last, so that leadership moves once. From then on the stack says how the cluster is. A later run continues an
 * interrupted one.
 *
 * @throws QuorateError `QRT-ADOPT` when the machines are not all healthy voters; nothing was changed then
 */
export function handOverJob(cluster: MixedCluster): Preparation<HandedOver> {
  return async (context): Promise<Job<HandedOver>> => {
    const began = performance.now();
    const conclude = async (ctx: RunContext, stop: HandedOver['stop'] = []): Promise<HandedOver> => {
      const { observed, leader, voters } = await readPlanContext(ctx);
      const took_ms = Math.round(performance.now() - began);
      return { cluster_id: observed.cluster?.clusterId ?? '', leader, voters, took_ms, stop };
    };
    const isOurs =
      (cluster.isInPlace || (await hasAdopted(context))) && (await joiningOf(context).catch(() => null)) === null;
    // Only a deploy can replace the node of a lost server.
    const ifComplete = (step: JobStep) => (cluster.lost.length > 0 ? [] : [step]);
    if (isOurs) return { steps: [...cluster.oldServers.map(stopping), ...ifComplete(joinRemaining)], conclude };
    const joining = await joiningOf(context);
    const adoption: AdoptionContext = { cluster, joining };
    const nodes = cluster.nodesOf(context.spec);
    const votesNow = votesLast(context) || cluster.isInPlace;
    const view = await onceReady(context, adoption, nodes, { voting: !votesNow });
    const others = view.members.map(({ id }) => id).filter((id) => !nodes.includes(id));
    // An old process that is no member any more may still have to be stopped.
    const ordered = leavingOrder(view, [
      ...new Set([...cluster.oldServers.map(({ record }) => record.nodeId), ...others]),
    ]);
    let manifest: SnapshotManifest | undefined;
    const steps: JobStep[] = [
      {
        step: { type: 'take-foreign-snapshot', cluster: joining.clusterId },
        reason: 'it allows a rollback, and shows which shares are valid',
        run: async (ctx) => {
          manifest = await untilIntact(ctx, () => taken(ctx, adoption));
        },
      },
      ...(votesNow ? [voting(adoption, view, nodes)] : []),
      ...ordered.map((node, index): JobStep => {
        const old = cluster.oldServers.find(({ record }) => record.nodeId === node);
        return {
          step: old
            ? { type: 'take-over-server', server: old.host.address, unit: old.record.unit }
            : { type: node === view.leader ? 'remove-leader' : 'remove', node },
          reason: votesAfter(view, { joined: nodes, left: ordered.slice(0, index + 1) }),
          run: async (ctx) => {
            const now = await onceReady(ctx, adoption, nodes, { voting: true });
            await (old ? takeOverServer(ctx, adoption, old, now) : takeOut(ctx, adoption, node));
          },
        };
      }),
      {
        step: { type: 'set-up-logins', environment: context.spec.environment },
        reason:
          'no other member is left: audit devices are configured first, then policies and logins; the shares stay with their holders',
        run: async (ctx) => {
          const { engine, leader } = await cluster.observe(ctx, joining);
          await setUp(ctx, engine);
          await restoreSettings(ctx, adoption);
          const { n: shares, t: threshold } = await engine.sealStatus();
          const generation = manifest?.shares ?? null;
          await keepKeys(ctx, leader, { shares, threshold, generation, messages: joining.messages });
          await remember(ctx, null);
        },
      },
      ...ifComplete({
        step: { type: 'check-as-deploy', environment: context.spec.environment },
        reason: 'from now on the stack defines this cluster',
        run: async (ctx) => void (await converge(ctx)),
      }),
    ];
    return { steps, conclude: (ctx) => conclude(ctx, joining.members) };
  };
}

function stopping(old: OldServer): JobStep {
  return {
    step: { type: 'take-over-server', server: old.host.address, unit: old.record.unit },
    reason: 'in case it was started again',
    run: () => old.stop(),
  };
}

function voting(adoption: AdoptionContext, view: MixedView, nodes: readonly string[]): JobStep {
  return {
    step: { type: 'let-vote', nodes },
    reason: `so far they were non-voters: ${votesAfter(view, { joined: nodes })}`,
    run: (ctx) => giveVotes(ctx, adoption, nodes),
  };
}

/** A leader that has just begun does not know yet who is healthy. */
const JUDGED_MS = 15_000;

/** The cluster, once all of these nodes are healthy, and voters: only then can it do without another member. */
async function onceReady(
  context: JobContext,
  { cluster, joining }: AdoptionContext,
  nodes: readonly string[],
  { voting }: { readonly voting: boolean },
): Promise<MixedView> {
  let missing = nodes;
  const ready = async () => {
    const view = await cluster.observe(context, joining);
    const able = view.members.filter(({ voter, healthy }) => (voter || !voting) && healthy === true);
    missing = nodes.filter((node) => !able.some(({ id }) => id === node));
    return missing.length === 0 ? view : undefined;
  };
  const observed = await waitUntil(ready, { deadlineMs: JUDGED_MS, intervalMs: 500, signal: context.signal });
  if (observed !== undefined) return observed;
  throw new QuorateError(
    'QRT-ADOPT',
    `${missing.join(', ')} ${missing.length === 1 ? 'is not a healthy' : 'are not healthy'} ${voting ? 'voter' : 'member'}${missing.length === 1 ? '' : 's'} of the cluster`,
    `Run ${cluster.isInPlace ? '`quorate adopt ENV --in-place`' : '`quorate adopt ENV --join URL`'} again: it continues where it stopped. No other member was removed.`,
  );
}

async function taken(ctx: RunContext, { cluster, joining }: AdoptionContext): Promise<SnapshotManifest> {
  const { engine } = await cluster.observe(ctx, joining);
  const archive = await engine.raft.snapshot({ deadlineMs: SNAPSHOT_MS, signal: ctx.signal });
  return await ctx.access.snapshots.keep(archive, {
    cluster_id: joining.clusterId,
    engine: ctx.spec.engine,
    seal: sealKeyOf(runtimeConfigurationOf(ctx.spec).seal, joining.clusterId),
    taken_by: who(),
    kind: 'manual',
    reason: 'before it was taken over',
  });
}
