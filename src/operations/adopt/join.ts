import { type JobContext, type JoiningRecord, OpStateStore } from '../../cluster/index.js';
import { engineCapabilities } from '../../engine/index.js';
import { QuorateError } from '../../schema/index.js';
import { who } from '../../state/index.js';
import type { Job, JobStep, Preparation } from '../job/job.js';
import { assertFits, identify, opensAnywhere } from './compatibility.js';
import { configureAutopilot } from './configure-autopilot.js';
import { assertWaits } from './from-snapshot.js';
import { messagesOf } from './keys.js';
import { type AdoptionContext, bringIn, giveVotes, type RunContext, votesLast } from './members.js';
import { type MixedCluster, type MixedView, votesAfter } from './mixed-cluster.js';

/** A cluster that has members on both sides, after `--join` or `--leave`. */
export interface MixedReport {
  readonly cluster_id: string;
  readonly leader: string;
  readonly voters: readonly string[];
  /** How many voters there are, and how many of them may fail. */
  readonly votes: string;
}

/**
 * Has the empty machines of this environment join a running cluster that Quorate did not create. They join one after the
 * other, without a vote until all are verified; on OpenBao until they take the cluster over. The cluster serves on, and
 * keeps its leader and its members.
 *
 * @param from API address of one of its servers, and the CA of its certificate (PEM)
 * @param ask asks a person for as many shares as the threshold says, unless it has an auto-seal; they stay in the memory of
 * this process
 * @throws QuorateError `QRT-ADOPT` when they cannot join; nothing was changed then
 */
export function joinOutsideJob(
  cluster: MixedCluster,
  from: Pick<JoiningRecord, 'address' | 'ca'>,
  ask: (threshold: number) => Promise<readonly string[]>,
): Preparation<MixedReport> {
  return async (context): Promise<Job<MixedReport>> => {
    const { access, spec } = context;
    const known = (await new OpStateStore(access.store).read()).joining;
    if (known === null) await assertWaits(context);
    const { isInPlace, oldServers } = cluster;
    const first = oldServers[0]?.engine ?? cluster.server(from.address, from.ca);
    const clusterId = isInPlace && known ? known.clusterId : await identify(first);
    if (known !== null && known.clusterId !== clusterId) throw another(known, clusterId);
    const view = await cluster.observe(context, { ...from, clusterId });
    // In place, this was checked before the nodes were created.
    if (known === null && !isInPlace) await assertFits(context, view);
    const joining = { ...(known ?? (await joiningRecord(view, clusterId))), ...from, isInPlace };
    const nodes = cluster
      .nodesOf(spec)
      .toSorted((a, b) => Number(!cluster.alongside(a)) - Number(!cluster.alongside(b)));
    const left = await notArrived(context, view, nodes, isInPlace);
    const { t: threshold, type } = await view.engine.sealStatus();
    // Machines with an auto-seal unseal by themselves, and people keep their recovery shares.
    let shares: readonly string[] | undefined = type === 'shamir' ? undefined : [];
    const given = async (ctx: RunContext) => {
      if (shares !== undefined) return shares;
      shares = await ask(threshold);
      const messages = await messagesOf(ctx, shares);
      await remember(ctx, { ...joining, messages });
      return shares;
    };
    const adoption: AdoptionContext = { cluster, joining };
    const steps: JobStep[] = [
      ...(known === null ? [recording(joining)] : []),
      ...((await needsBridge(context, view)) ? [addingAudit(adoption)] : []),
      ...left.map(
        (node): JobStep => ({
          step: { type: 'join-foreign-cluster', node, cluster: clusterId },
          reason: `it has no vote before all are verified: ${votesAfter(view, {})} until then`,
          run: async (ctx) => await bringIn(ctx, adoption, node, await given(ctx)),
        }),
      ),
      ...(isInPlace ? [] : [takingTraffic(context, adoption, view, left)]),
    ];
    return { steps: left.length === 0 ? [] : steps, conclude: async (ctx) => await reportOf(ctx, adoption) };
  };
}

function takingTraffic(
  context: JobContext,
  adoption: AdoptionContext,
  view: MixedView,
  nodes: readonly string[],
): JobStep {
  return {
    step: { type: 'let-take-traffic', nodes, vote: !votesLast(context) },
    reason: votesLast(context)
      ? `all are in sync and passed a test write; they vote once they take the cluster over: ${votesAfter(view, {})} until then`
      : `all are in sync and passed a test write: ${votesAfter(view, { joined: nodes })}`,
    run: async (ctx) => {
      if (!votesLast(ctx)) await giveVotes(ctx, adoption, nodes);
      for (const node of nodes) await (await ctx.access.platform.agent(node)).setAdmitted(true);
    },
  };
}

/** Who leads and who votes now. */
export async function reportOf(context: JobContext, { cluster, joining }: AdoptionContext): Promise<MixedReport> {
  const view = await cluster.observe(context, joining);
  return {
    cluster_id: joining.clusterId,
    leader: view.leader,
    voters: view.members.filter(({ voter }) => voter).map(({ id }) => id),
    votes: votesAfter(view, {}),
  };
}

/** Records which cluster the machines join; null once they do not any more. */
export async function remember({ access, lock }: RunContext, joining: JoiningRecord | null): Promise<void> {
  await new OpStateStore(access.store, () => lock.assertHeld()).update((opState) => ({ ...opState, joining }));
}

/** What is recorded of a cluster before its membership changes. */
export async function joiningRecord(
  { engine, members }: MixedView,
  clusterId: string,
): Promise<Omit<JoiningRecord, 'address' | 'ca'>> {
  const { server_stabilization_time } = await engine.autopilot.configuration();
  return {
    clusterId,
    by: who(),
    since: new Date().toISOString(),
    members: members.map(({ id, address }) => ({ id, address })),
    stabilization: server_stabilization_time,
    messages: [],
  };
}

/**
 * The nodes that have no vote, where they get one before the takeover, or no traffic yet. In place they get both during
 * the takeover, and a vote shows that all were verified.
 */
async function notArrived(
  context: JobContext,
  view: MixedView,
  nodes: readonly string[],
  isInPlace: boolean,
): Promise<string[]> {
  const hasArrived = async (node: string) => {
    const member = view.members.find(({ id }) => id === node);
    const { admitted, listener, engine } = await (await context.access.platform.agent(node)).status();
    if (isInPlace) return member?.voter && listener === 'public' && engine.sealed === false;
    return member && (member.voter || votesLast(context)) && admitted;
  };
  const arrived = await Promise.all(nodes.map(hasArrived));
  return nodes.filter((_, index) => !arrived[index]);
}

/** The step from which on deploys are refused. */
export function recording(joining: JoiningRecord): JobStep {
  return {
    step: { type: 'record-foreign-cluster', cluster: joining.clusterId },
    reason: 'from now on no deploy initializes or destroys these machines',
    run: (ctx) => remember(ctx, joining),
  };
}

/** Path of the audit device that works on every machine. */
const BRIDGE = 'quorate-joining';

/** Whether the cluster has only audit devices that one side may be unable to open, and another can be added. */
export async function needsBridge({ spec }: JobContext, { engine }: MixedView): Promise<boolean> {
  return engineCapabilities(spec.engine).auditByApi && !opensAnywhere(await engine.audit.list());
}

/** The step that lets members on either side become the leader. */
export function addingAudit({ cluster, joining }: AdoptionContext): JobStep {
  return {
    step: { type: 'add-audit-device', device: BRIDGE },
    reason:
      'it writes to the log of the engine: an engine that can open none of its audit devices refuses to become active',
    run: async (ctx) => {
      const { engine } = await cluster.observe(ctx, joining);
      await engine.audit.enable(BRIDGE, { type: 'file', options: { file_path: 'stdout' } });
    },
  };
}

/** Removes what {@link joinOutsideJob} has set on the foreign cluster itself. */
export async function restoreSettings(ctx: RunContext, { cluster, joining }: AdoptionContext): Promise<void> {
  const { engine } = await cluster.observe(ctx, joining);
  await configureAutopilot(engine, { server_stabilization_time: joining.stabilization });
  if ((await engine.audit.list())[`${BRIDGE}/`]) await engine.audit.disable(BRIDGE);
}

function another({ clusterId, address }: JoiningRecord, received: string): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    `the machines join cluster ${clusterId} (${address}), and this is ${received}`,
    'Remove them from that one first: quorate adopt ENV --leave. Nothing was changed.',
  );
}
