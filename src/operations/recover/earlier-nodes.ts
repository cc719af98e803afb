// After all servers were reverted to before a deploy, the nodes that it had replaced become the cluster again.
import {
  changePeerSeal,
  findPeerSeal,
  forgetLostNodes,
  heardStates,
  list,
  type Observed,
  readPlanContext,
  remember,
  SilentNodes,
  type StepContext,
  votingOf,
} from '../../cluster/index.js';
import { type Environment, earlierNodesIn, examineServers, unclearNodes } from '../../environment/index.js';
import { waitUntil } from '../../lib/index.js';
import { MachineRegistry, type Stray } from '../../platforms/index.js';
import { deployCommand, hostPortOf, QuorateError } from '../../schema/index.js';
import type { Preparation } from '../job/job.js';

const ELECTION = { deadlineMs: 60_000, intervalMs: 500 };

/** The nodes that are members again. */
export interface Reinstated {
  readonly nodes: readonly string[];
}

type Node = Pick<Stray, 'id' | 'address'>;

/**
 * Records the earlier nodes as the members, and starts them. They are in no Terraform state, so the next deploy replaces
 * them with the nodes of the stack, as in any upgrade.
 *
 * @param declaredLost current nodes that will not come back, as the operator says (law 9)
 * @throws QuorateError `QRT-QUORUM-THERE`, `QRT-NODE-UNREACHABLE` or `QRT-NO-SURVIVOR`
 */
export function earlierNodesJob(environment: Environment, declaredLost: readonly string[]): Preparation<Reinstated> {
  return async (context, interrupted) => {
    const { observed } = await readPlanContext(context);
    const strays = earlierNodesIn(await examineServers(environment));
    const begun = interrupted.flatMap(({ type, nodes }) => (type === 'reinstate' && Array.isArray(nodes) ? nodes : []));
    const recorded = (await context.access.platform.machines()).filter(({ id }) => begun.includes(id));
    const current = { ...observed, nodes: observed.nodes.filter(({ id }) => !begun.includes(id)) };
    const earlier = [...recorded, ...strays];
    assertOnlyWay(environment.name, current, earlier, declaredLost);
    const nodes = earlier.map(({ id }) => id).toSorted();
    const gone = current.nodes.filter(({ machine }) => machine === 'gone').map(({ id }) => id);
    const run = async (ctx: StepContext) => {
      // Until the registry has them, `status` repeats its advice.
      await recordMembers(ctx, earlier, declaredLost);
      await admitToSeal(ctx, earlier, [...gone, ...declaredLost], declaredLost.length > 0);
      await ctx.access.snapshots.beginAnew();
      await reinstate(environment, strays, gone);
      const { hosting } = await environment.platformClient();
      await Promise.all(nodes.map((id) => hosting?.start(id, ctx.signal)));
      await giveKeys(ctx);
      await awaitElection(ctx);
    };
    const reason = 'no current node is left; every write since the servers had these nodes is lost';
    return { steps: [{ step: { type: 'reinstate', nodes }, reason, run }], conclude: async () => ({ nodes }) };
  };
}

function assertOnlyWay(name: string, current: Observed, earlier: readonly Node[], lost: readonly string[]): void {
  const status = `\`npx quorate status ${name}\` names the way to recover. Nothing was changed.`;
  const holders = current.nodes.filter(({ report }) => report?.hasData).map(({ id }) => id);
  if (holders.length > 0)
    throw new QuorateError('QRT-QUORUM-THERE', `the data of ${list(holders)} is newer than any earlier node's`, status);
  if (earlier.length === 0)
    throw new QuorateError('QRT-NO-SURVIVOR', `no server of ${name} has an earlier node with data`, status);
  const unclear = unclearNodes(current).filter((id) => !lost.includes(id));
  if (unclear.length === 0) return;
  throw new SilentNodes(
    unclear,
    `${list(unclear)} cannot be reached, and may have newer data`,
    `Bring it back: ${deployCommand(name)} starts a stopped node. If its server is dead, add --lost ${unclear.join(' ')}.`,
  );
}

/** A slot without an earlier node keeps its lost voter, so that too few earlier nodes count as a lost quorum. */
async function recordMembers(ctx: StepContext, earlier: readonly Node[], lost: readonly string[]): Promise<void> {
  const ids = earlier.map(({ id }) => id);
  const slotOf = (id: string) => id.split('-')[0];
  const { opState } = await readPlanContext(ctx);
  const missing = opState.lastServers.filter(({ id }) => !ids.map(slotOf).includes(slotOf(id)));
  const voters = votingOf(ids, opState);
  const servers = earlier.map(({ id, address }) => ({
    ...{ id, address: hostPortOf(address, 'cluster') },
    ...{ voter: voters.includes(id), healthy: null },
  }));
  await forgetLostNodes(ctx, lost);
  await remember(ctx, (forgotten) => ({
    ...forgotten,
    established: ids,
    peakVoters: opState.peakVoters,
    lastServers: [...servers, ...missing],
    declaredLost: forgotten.declaredLost.filter((id) => !ids.includes(id)),
  }));
}

/** @param isExposed whether a node that leaves may still have the key */
async function admitToSeal(ctx: StepContext, earlier: readonly Node[], leaving: readonly string[], isExposed: boolean) {
  if (!(await findPeerSeal(ctx.access.store))) return;
  const added = earlier.map(({ id, address }) => ({ id, address }));
  const stays = ({ id }: Node) => !leaving.includes(id) && added.every((one) => one.id !== id);
  await changePeerSeal(ctx, ({ members, exposed }) => ({
    members: [...members.filter(stays), ...added],
    exposed: exposed || isExposed,
    replaced: undefined,
  }));
}

async function reinstate(environment: Environment, strays: readonly Stray[], gone: readonly string[]): Promise<void> {
  const registry = new MachineRegistry(environment.store);
  for (const { id, host } of strays)
    await registry.change(id, { host, released: false, claimed: false, phase: 'started', members: undefined });
  // That frees their addresses for the next deploy.
  for (const id of gone) await (await environment.platformClient()).hosting?.wipe(id);
}

/** If the key of a peer seal was rotated meanwhile, the nodes also need the one that their data is sealed with. */
async function giveKeys(ctx: StepContext): Promise<void> {
  if (!(await findPeerSeal(ctx.access.store))) return;
  const heard = await heardStates(ctx.access.platform);
  await changePeerSeal(ctx, ({ fingerprint, generation }) => {
    const old = heard.find((state) => state.fingerprint !== fingerprint || state.generation !== generation);
    if (old === undefined) return {};
    return {
      previous: old.generation,
      previous_fingerprint: old.fingerprint === fingerprint ? undefined : old.fingerprint,
    };
  });
}

/** No leader is no failure: people may hold the shares, or too few nodes may be left. `status` then says what to do. */
async function awaitElection(ctx: StepContext): Promise<void> {
  if (ctx.spec.seal.type === 'shamir') return;
  const leader = async () => (await readPlanContext(ctx)).leader ?? undefined;
  const elected = await waitUntil(leader, { ...ELECTION, signal: ctx.signal });
  ctx.progress(elected ? `${elected} is the leader` : `no leader yet: see \`quorate status ${ctx.spec.environment}\``);
}
