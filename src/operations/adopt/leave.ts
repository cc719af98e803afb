import { type JobContext, type JoiningRecord, membersOf, OpStateStore } from '../../cluster/index.js';
import { waitUntil } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { type MixedReport, remember, reportOf, restoreSettings } from './join.js';
import { type AdoptionContext, type RunContext, takeOut, votesLast } from './members.js';
import { leavingOrder, type MixedCluster, votesAfter } from './mixed-cluster.js';

/**
 * Autopilot of an engine that nobody tuned looks every 2 s and acts every 10 s. A member that is removed just after it
 * got its vote can come back with it, and must not be wiped before that is ruled out.
 */
const RECONCILED_MS = 12_000;

/**
 * Takes the machines out of the foreign cluster again, and wipes them. The cluster serves on with its own members; what
 * its clients wrote meanwhile is there, too. Can be repeated.
 *
 * @throws QuorateError `QRT-ADOPT` when they join none, or when the cluster would lose its last own member
 */
export function leaveOutsideJob(cluster: MixedCluster): Preparation<MixedReport> {
  return async (context): Promise<Job<MixedReport>> => {
    const joining = await joiningOf(context);
    const adoption: AdoptionContext = { cluster, joining };
    const view = await cluster.observe(context, joining);
    const nodes = membersOf(context.spec).map(({ machine_id }) => machine_id);
    const others = view.members.filter(({ id, voter, healthy }) => !nodes.includes(id) && voter && healthy !== false);
    if (others.length === 0) throw alone(joining);
    if (votesLast(context) && nodes.includes(view.leader)) throw leads(joining, view.leader);
    const inside = nodes.filter((node) => view.members.some(({ id }) => id === node));
    const ordered = leavingOrder(view, inside);
    return {
      steps: [
        ...ordered.map((node, index) => ({
          step: { type: 'leave-foreign-cluster', node, cluster: joining.clusterId } as const,
          reason: votesAfter(view, { left: ordered.slice(0, index + 1) }),
          run: (ctx: RunContext) => takeOut(ctx, adoption, node),
        })),
        wiping(adoption, nodes),
        {
          step: { type: 'set-back-cluster' },
          reason: 'its own stabilization time applies again, and the audit device for these machines is disabled',
          run: async (ctx) => {
            await restoreSettings(ctx, adoption);
            await remember(ctx, null);
          },
        },
      ] satisfies JobStep[],
      conclude: async (ctx) => await reportOf(ctx, adoption),
    };
  };
}

/** The step that empties nodes which have left. */
export function wiping(adoption: AdoptionContext, nodes: readonly string[]): JobStep {
  return {
    step: { type: 'wipe', nodes },
    reason: 'once autopilot cannot add them again; then they are standby machines again',
    run: async (ctx) => {
      await staysWithout(ctx, adoption, nodes);
      for (const node of nodes) await (await ctx.access.platform.agent(node)).wipe();
    },
  };
}

/** The cluster that the machines join. @throws QuorateError `QRT-ADOPT` when there is none */
export async function joiningOf({ access, spec }: JobContext): Promise<JoiningRecord> {
  const { joining } = await new OpStateStore(access.store).read();
  if (joining !== null) return joining;
  throw new QuorateError(
    'QRT-ADOPT',
    `the machines of ${spec.environment} have not joined an external cluster`,
    `Join them to one: quorate adopt ${spec.environment} --join https://vault.example.com:8200. Nothing was changed.`,
  );
}

async function staysWithout(ctx: RunContext, adoption: AdoptionContext, nodes: readonly string[]): Promise<void> {
  let since = performance.now();
  const ruledOut = async () => {
    const { members } = await adoption.cluster.observe(ctx, adoption.joining);
    const back = members.filter(({ id }) => nodes.includes(id));
    for (const { id } of back) await takeOut(ctx, adoption, id);
    if (back.length > 0) since = performance.now();
    return performance.now() - since > RECONCILED_MS ? true : undefined;
  };
  const options = { deadlineMs: 10 * RECONCILED_MS, intervalMs: 1_000, signal: ctx.signal };
  if (await waitUntil(ruledOut, options)) return;
  throw new QuorateError(
    'QRT-REMOVAL-UNCONFIRMED',
    `autopilot keeps adding ${nodes.join(', ')} again`,
    'Run the same command again; none of them was wiped.',
  );
}

function alone({ members, clusterId }: JoiningRecord): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    `cluster ${clusterId} has no healthy member left but these machines: ${members.map(({ id }) => id).join(', ')} left it or are down`,
    'Finish the adoption: quorate adopt ENV --take-over. Nothing was changed.',
  );
}

/** OpenBao takes its audit devices from the leader's configuration, and may be unable to open those of ours elsewhere. */
function leads({ clusterId }: JoiningRecord, leader: string): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    `${leader} is already the leader of cluster ${clusterId}, with the audit devices of these machines, which other servers may be unable to open`,
    'Finish the adoption: quorate adopt ENV --take-over. Nothing was changed.',
  );
}
