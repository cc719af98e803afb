import { setTimeout as delay } from 'node:timers/promises';
import type { AgentClient } from '../../channel/index.js';
import {
  addressOf,
  awaitOpenRequests,
  type JoiningRecord,
  listAs,
  STEP_DOWN_SLEEP,
  stepDownIfActive,
  whileHolding,
} from '../../cluster/index.js';
import { EngineError, EngineUnreachable, engineCapabilities } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';
import { type JoinRequest, nodeAt, QuorateError, reasonOf } from '../../schema/index.js';
import type { JobStep } from '../job/job.js';
import { configureAutopilot } from './configure-autopilot.js';
import type { ClusterAddress, MixedCluster, MixedView } from './mixed-cluster.js';

export type RunContext = Parameters<JobStep['run']>[0];

/** A foreign cluster in progress into this environment, and how to reach its leader. */
export interface AdoptionContext {
  readonly cluster: MixedCluster;
  readonly joining: JoiningRecord;
}

/** What finding the leader needs of that. */
type Located = { readonly cluster: MixedCluster; readonly joining: ClusterAddress };

/**
 * Whether the machines follow without a vote until they take the cluster over, so that none of them leads before. Where
 * the engine has no non-voters, they vote once all are verified.
 */
export function votesLast({ spec }: Pick<RunContext, 'spec'>): boolean {
  return engineCapabilities(spec.engine).nonVoters;
}

/**
 * Autopilot ignores a stabilization time for which it has not run itself yet. It begins some seconds after its leader
 * does, so that the time is shorter than the leader has been the leader by this much.
 */
const HOLD_MARGIN_S = 10;
/** How long the leader has to have led before a machine joins, so that it can be held back for a while. */
const LEAST_LEADING_MS = 40_000;
const LONGEST_HOLD_S = 3_600;
const ELECTION_MS = 30_000;
/** Time for the first log of an engine that an interrupted run left loading. */
const LOADING_MS = 10_000;
/** A large store takes minutes to arrive. */
export const ARRIVAL_MS = 15 * 60_000;
/** Autopilot gives votes at most this late: the stabilization time and two rounds of engines that nobody tuned. */
const VOTES_MS = 3 * 60_000;
/** Health code of a Vault that has concluded that it was removed. A slow joiner can, while it replays the log. */
export const REMOVED = 530;
const JOIN_ATTEMPTS = 8;
/** Entries that a node may be behind, or this part of the log. */
const SLACK = { entries: 100, share: 0.01 };
/** A former leader stays for so long, because clients that it redirected repeat their requests there. */
const REDIRECTED_MS = 5_000;

/**
 * Joins one machine, which gets no vote yet, and proves it: unsealed, in sync, and a write through it succeeds. Continues
 * where an interrupted run stopped. A joiner that concludes that it was removed is wiped, and joins again.
 *
 * @throws QuorateError `QRT-NOT-REACHED`
 */
export async function bringIn(
  ctx: RunContext,
  adoption: AdoptionContext,
  node: string,
  shares: readonly string[],
): Promise<void> {
  const agent = await ctx.access.platform.agent(node);
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await joinOnce(ctx, adoption, node, shares);
    } catch (error) {
      ctx.signal.throwIfAborted();
      // The engine can shut down during any request, so the error does not show the cause.
      const status = await agent.status().catch(() => undefined);
      if (attempt === JOIN_ATTEMPTS || status?.engine.health_code !== REMOVED) throw error;
      ctx.progress(`${node} reports that it was removed, after replaying its first log entries; it joins again`);
    }
  }
}

async function joinOnce(ctx: RunContext, adoption: AdoptionContext, node: string, shares: readonly string[]) {
  const non_voter = votesLast(ctx);
  const view = non_voter ? await adoption.cluster.observe(ctx, adoption.joining) : await held(ctx, adoption);
  const agent = await ctx.access.platform.agent(node);
  const { has_data, health_code } = (await agent.status()).engine;
  const isMember = view.members.some(({ id }) => id === node) && health_code !== REMOVED;
  if (!isMember) {
    if (has_data) {
      // Its engine may have become a member since, while it ended what an interrupted run had asked of it.
      await agent.wipe();
      await view.engine.raft.removePeer(node);
    }
    await agent.join({ ...joinTarget(adoption.cluster, view, node), non_voter });
  }
  if (shares.length > 0) await unseal(ctx, node, shares, isMember ? LOADING_MS : 0);
  await agent.open();
  await unseal(ctx, node, shares, 0);
  await prove(ctx, adoption, node);
}

/**
 * Whom a node asks to join. An old installation may listen only on loopback, so a node asks the one on its own server,
 * and later nodes ask a node that is a member. Standbys forward the request.
 */
function joinTarget(cluster: MixedCluster, view: MixedView, node: string): Pick<JoinRequest, 'leader' | 'outside'> {
  const isMember = (node: string) => view.members.some(({ id }) => id === node);
  const own = cluster.alongside(node);
  if (own && isMember(own.record.nodeId)) return { leader: own.node, outside: own.joinTarget };
  const joined = cluster.oldServers.find((server) => isMember(server.node.id));
  if (joined) return { leader: joined.node };
  const { address } = view.engine;
  return {
    leader: { id: view.leader, address: nodeAt(address) },
    ...(view.ca !== null && { outside: { api_addr: address, ca: view.ca } }),
  };
}

/** Has autopilot hold back the votes of joiners, for as long as it can. */
async function held(ctx: RunContext, adoption: AdoptionContext): Promise<MixedView> {
  const view = await ledFor(ctx, adoption, LEAST_LEADING_MS);
  const seconds = Math.min(LONGEST_HOLD_S, Math.floor(view.ledFor / 1000) - HOLD_MARGIN_S);
  await configureAutopilot(view.engine, { server_stabilization_time: `${seconds}s` });
  return view;
}

async function joinerState(agent: AgentClient, node: string) {
  const { engine } = await agent.status();
  if (engine.health_code === REMOVED)
    throw notReached(`${node} shut down while it replayed the log, and has to join again`);
  return engine;
}

/** Gives the shares to a node that does not unseal by itself within this time. */
async function unseal({ access, signal }: RunContext, node: string, shares: readonly string[], deadlineMs: number) {
  const agent = await access.platform.agent(node);
  const isOpen = async () => ((await joinerState(agent, node)).sealed === false ? true : undefined);
  if (await waitUntil(isOpen, { deadlineMs, intervalMs: 200, signal })) return;
  for (const key of shares) await agent.unseal({ key });
  if (await waitUntil(isOpen, { deadlineMs: ARRIVAL_MS, intervalMs: 200, signal })) return;
  throw notReached(`${node} could not unseal: its data did not arrive within ${ARRIVAL_MS / 60_000} min`);
}

/** Waits until the node is in sync and a write through it succeeds: a token that is revoked again at once. */
async function prove(ctx: RunContext, adoption: AdoptionContext, node: string): Promise<void> {
  const { access, signal } = ctx;
  const agent = await access.platform.agent(node);
  const own = await access.logins.connect('operator', await addressOf(ctx, node));
  let last = 'it was not asked';
  const proof = async () => {
    const { appliedIndex } = await adoption.cluster.observe(ctx, adoption.joining);
    const behind = appliedIndex - ((await joinerState(agent, node)).applied_index ?? 0);
    last = `it is ${behind} entries behind the leader`;
    if (behind > Math.max(SLACK.entries, SLACK.share * appliedIndex)) return undefined;
    try {
      const made = await own.withToken(adoption.cluster.token).token.create({ policies: ['default'], ttl: '1m' });
      await own.withToken(made.client_token).token.revokeSelf();
      return true;
    } catch (error) {
      if (!(error instanceof EngineError || error instanceof EngineUnreachable)) throw error;
      last = reasonOf(error);
      return undefined;
    }
  };
  if (await waitUntil(proof, { deadlineMs: ARRIVAL_MS, intervalMs: 300, signal })) return;
  throw notReached(`${node} was expected to replicate and to pass a test write; last seen: ${last}`);
}

/** Lets autopilot give all of these nodes their votes, with the cluster's own settings, and waits for it. */
export async function giveVotes(ctx: RunContext, adoption: AdoptionContext, nodes: readonly string[]): Promise<void> {
  const { engine, members } = await adoption.cluster.observe(ctx, adoption.joining);
  if (!votesLast(ctx)) {
    await configureAutopilot(engine, { server_stabilization_time: adoption.joining.stabilization });
    return await awaitVotes(ctx, adoption, nodes);
  }
  // One at a time: OpenBao can lose one of two promotions that are in progress at the same time.
  for (const node of nodes) {
    if (!members.some(({ id, voter }) => id === node && voter)) await listAs(engine, node, 'voter');
    await awaitVotes(ctx, adoption, [node]);
  }
}

/** Waits until all of these nodes are healthy voters. */
export async function awaitVotes(ctx: RunContext, adoption: AdoptionContext, nodes: readonly string[]): Promise<void> {
  const voting = async () => {
    const { members } = await adoption.cluster.observe(ctx, adoption.joining);
    const voters = members.filter(({ voter, healthy }) => voter && healthy === true).map(({ id }) => id);
    return nodes.every((node) => voters.includes(node)) ? true : undefined;
  };
  if (await waitUntil(voting, { deadlineMs: VOTES_MS, intervalMs: 500, signal: ctx.signal })) return;
  throw notReached(`autopilot did not make ${nodes.join(', ')} voters within ${VOTES_MS / 60_000} min`);
}

/**
 * Moves leadership away from this node, if it has it. The node then stays for a moment: it forwards the requests of
 * clients that it had redirected.
 */
export async function withOtherLeader(ctx: RunContext, adoption: Located, node: string): Promise<MixedView> {
  const observe = () => adoption.cluster.observe(ctx, adoption.joining);
  let view = await observe();
  if (view.leader !== node) return view;
  view = await readyToMove(ctx, adoption, node);
  if (view.leader === node) await withClientsHeld(ctx, adoption, view, { run: () => stepDownIfActive(view.engine) });
  const next = async () => {
    const observed = await observe();
    return observed.leader === node ? undefined : observed;
  };
  const moved = await waitUntil(next, { deadlineMs: ELECTION_MS, intervalMs: 200, signal: ctx.signal });
  if (moved === undefined) throw notReached(`${node} did not give up leadership`);
  await delay(REDIRECTED_MS, undefined, { signal: ctx.signal });
  return await observe();
}

/**
 * Takes leadership from the leader of this view. On shared servers the clients of both sides are held meanwhile: an old
 * installation redirects them to a port without an agent, where a second redirect would lose their writes.
 *
 * @param move with `stops`, `run` ends the leader's process
 */
export async function withClientsHeld(
  ctx: RunContext,
  { cluster }: Pick<Located, 'cluster'>,
  { leader, members }: MixedView,
  { run, stops = false }: { readonly run: () => Promise<unknown>; readonly stops?: boolean },
): Promise<void> {
  if (!cluster.isInPlace) return void (await run());
  const others = cluster.oldServers
    .map(({ node, record, engine }) => ({ alongside: node.id, id: record.nodeId, engine }))
    .filter((other) => members.some(({ id }) => id === other.id));
  await whileHolding(ctx, { leader, stops, others, prepare: async () => run });
}

/** The cluster once leadership may move from this node (law 6). */
export async function readyToMove(ctx: RunContext, adoption: Located, node: string): Promise<MixedView> {
  const { leader, engine } = await ledFor(ctx, adoption, STEP_DOWN_SLEEP);
  if (leader === node) await awaitOpenRequests(ctx, node, engine);
  return await adoption.cluster.observe(ctx, adoption.joining);
}

/** Takes a member out of the Raft configuration, after its leadership. Does nothing when it is not a member. */
export async function takeOut(ctx: RunContext, adoption: Located, node: string): Promise<void> {
  const observe = () => adoption.cluster.observe(ctx, adoption.joining);
  const view = await withOtherLeader(ctx, adoption, node);
  await view.engine.raft.removePeer(node);
  const gone = async () => ((await observe()).members.some(({ id }) => id === node) ? undefined : true);
  if (await waitUntil(gone, { deadlineMs: ELECTION_MS, intervalMs: 300, signal: ctx.signal })) return;
  throw notReached(`${node} did not leave the Raft configuration`);
}

/** The cluster once its leader has been the leader for this long: a hold needs it, and leadership must not move twice in a row. */
async function ledFor(ctx: RunContext, adoption: Located, leastMs: number): Promise<MixedView> {
  const steady = async () => {
    const view = await adoption.cluster.observe(ctx, adoption.joining);
    return view.ledFor > leastMs ? view : undefined;
  };
  const observed = await waitUntil(steady, { deadlineMs: 3 * leastMs, intervalMs: 500, signal: ctx.signal });
  if (observed !== undefined) return observed;
  throw notReached(`no leader lasted for ${leastMs / 1000} s: leadership keeps moving`);
}

function notReached(what: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-REACHED',
    what,
    'Check the logs of both sides, and whether each reaches the other on their API and cluster ports; then run the same command again. `quorate adopt ENV --leave` removes the machines again.',
  );
}
