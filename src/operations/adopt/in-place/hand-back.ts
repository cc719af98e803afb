import {
  type ClusterSpec,
  type InPlaceRecord,
  type JobContext,
  NO_OP_STATE,
  OpStateStore,
  problemError,
  takeoverProblem,
} from '../../../cluster/index.js';
import { policyDocuments, renewedBy } from '../../../custody/index.js';
import { AUDIT_DEVICE, EngineUnreachable, engineCapabilities } from '../../../engine/index.js';
import { CERTIFICATE_MOUNT, QuorateError, RENEWAL_MOUNT } from '../../../schema/index.js';
import type { Job, JobStep, Preparation } from '../../job/job.js';
import { configureAutopilot } from '../configure-autopilot.js';
import {
  addingAudit,
  joiningRecord,
  type MixedReport,
  needsBridge,
  recording,
  reportOf,
  restoreSettings,
} from '../join.js';
import { wiping } from '../leave.js';
import { type AdoptionContext, awaitVotes, type RunContext } from '../members.js';
import { leavingOrder, type MixedCluster, type MixedView, tokenRefused, votesAfter } from '../mixed-cluster.js';
import { type OldServer, THROUGH_SSH } from './old-server.js';
import { handBackServer } from './port-handover.js';
import { rejoin } from './rejoin.js';

/**
 * Returns the cluster with its current data to the old installation, during or after a takeover. The old units join it
 * again, then the nodes leave one by one and are wiped. A later run continues an interrupted one.
 *
 * @param ask returns a threshold of shares; only called for Shamir, and only if an old unit has to be started
 * @throws QuorateError `QRT-ADOPT` when the old installation cannot run the cluster; nothing was changed then
 */
export function handBackJob(
  cluster: MixedCluster,
  record: InPlaceRecord,
  ask: (threshold: number) => Promise<readonly string[]>,
): Preparation<MixedReport> {
  return async (context): Promise<Job<MixedReport>> => {
    const { access, spec } = context;
    const known = (await new OpStateStore(access.store).read()).joining;
    assertUnchanged(spec, record, cluster);
    const clusterId = known?.clusterId ?? (await adoptedId(context));
    const view = await cluster.observe(context, { ...THROUGH_SSH, clusterId });
    if (!(await view.engine.token.lookupSelf()).policies.includes('root')) throw tokenRefused(undefined);
    const joining = known ?? { ...(await joiningRecord(view, clusterId)), ...THROUGH_SSH, isInPlace: true };
    const adoption: AdoptionContext = { cluster, joining };
    const stopped = await stoppedOf(cluster, view);
    for (const old of stopped) await old.assertStartable(record.engine);
    const { t: threshold, type } = await view.engine.sealStatus();
    const oldIds = cluster.oldServers.map((old) => old.record.nodeId);
    const nodes = leavingOrder(view, cluster.nodesOf(spec));
    const steps: JobStep[] = [
      ...(known === null ? [recording(joining)] : []),
      ...((await needsBridge(context, view)) ? [addingAudit(adoption)] : []),
      ...stopped.map(
        (old): JobStep => ({
          step: { type: 'restart-old-unit', server: old.host.address, unit: old.record.unit },
          reason: 'it gets the current data, and no clients yet',
          run: async (ctx) => await rejoin(ctx, adoption, old, type === 'shamir' ? await ask(threshold) : []),
        }),
      ),
      {
        step: { type: 'let-vote', nodes: oldIds },
        reason: `once they are in sync: ${votesAfter(view, { joined: oldIds })}`,
        run: (ctx) => awaitVotes(ctx, adoption, oldIds),
      },
      ...nodes.map(
        (node, index): JobStep => ({
          step: { type: 'leave-foreign-cluster', node, cluster: clusterId },
          reason: votesAfter(view, { joined: oldIds, left: nodes.slice(0, index + 1) }),
          run: async (ctx) => {
            await awaitVotes(ctx, adoption, oldIds);
            await handBackServer(ctx, adoption, node);
          },
        }),
      ),
      wiping(adoption, nodes.toSorted()),
      {
        step: { type: 'set-back-cluster' },
        reason: "Quorate's logins, policies and audit device are removed, and autopilot has its old settings",
        run: (ctx) => release(ctx, adoption, record),
      },
    ];
    return { steps, conclude: (ctx) => reportOf(ctx, adoption) };
  };
}

/** The ID of the cluster after a complete takeover. @throws QuorateError `QRT-JOINING` before one */
export async function adoptedId({ access, spec }: JobContext): Promise<string> {
  const keys = await access.sealed.read();
  if (keys?.state === 'confirmed') return keys.cluster_id;
  throw problemError(takeoverProblem(spec.environment));
}

function assertUnchanged(
  { engine, seal }: ClusterSpec,
  record: InPlaceRecord,
  { oldServers, lost }: MixedCluster,
): void {
  const known = [...oldServers.map((old) => old.record), ...lost];
  const gone = record.servers.filter(({ ip }) => known.every((server) => server.ip !== ip));
  const [now, then] = [engine, record.engine].map(({ name, version }) => `${name} ${version}`);
  const changes = [
    ...(now === then ? [] : [`the cluster runs ${now} instead of ${then}`]),
    ...(seal.type === record.seal ? [] : [`its seal is ${seal.type} instead of ${record.seal}`]),
    ...(oldServers.length === 0 && gone.length === 0 ? ['all of its servers are lost'] : []),
    ...gone.map(({ ip }) => `${ip} is no longer one of its servers`),
  ];
  if (changes.length === 0) return;
  throw new QuorateError(
    'QRT-ADOPT',
    `the old installation cannot run this cluster any more: ${changes.join('; ')}`,
    'Undo that change first, or restore a snapshot into an installation of the current version and seal. Nothing was changed.',
  );
}

/** The old installations that are not unsealed members with the current data. */
async function stoppedOf({ oldServers }: MixedCluster, { members, appliedIndex }: MixedView): Promise<OldServer[]> {
  const isCurrent = async ({ engine, record }: OldServer) => {
    const member = members.find(({ id }) => id === record.nodeId);
    if (member === undefined) return false;
    // A healthy voter is never restarted because it was slow to answer.
    const status = await engine.sealStatus().catch((error: unknown) => {
      if (member.healthy && error instanceof EngineUnreachable && error.kind === 'timeout') throw error;
    });
    if (status?.sealed !== false) return false;
    return member.voter || ((await engine.leader()).raft_applied_index ?? 0) >= appliedIndex;
  };
  const current = await Promise.all(oldServers.map(isCurrent));
  return oldServers.filter((_, index) => !current[index]);
}

/** Removes Quorate's own settings from the cluster, and the cluster from the store. What the stack declared stays. */
async function release(ctx: RunContext, adoption: AdoptionContext, inPlace: InPlaceRecord): Promise<void> {
  const { access, spec, lock } = ctx;
  const { engine } = await adoption.cluster.observe(ctx, adoption.joining);
  await engine.auth.disable(CERTIFICATE_MOUNT);
  await engine.mounts.disable(RENEWAL_MOUNT);
  const own = policyDocuments({ admin: spec.custody.type === 'lab' }).map(({ name }) => name);
  for (const name of await engine.policies.list())
    if (own.includes(name) || renewedBy(name)) await engine.policies.remove(name);
  if (engineCapabilities(spec.engine).auditByApi) await engine.audit.disable(AUDIT_DEVICE.path);
  await restoreSettings(ctx, adoption);
  await configureAutopilot(engine, inPlace.autopilot);
  const declaredLost = adoption.cluster.lost.map(({ node }) => node);
  const reason = 'the cluster returned to its old installation';
  if (await access.sealed.read()) await access.sealed.apply({ event: 'archive', reason });
  await new OpStateStore(access.store, () => lock.assertHeld()).write({ ...NO_OP_STATE, inPlace, declaredLost });
}
