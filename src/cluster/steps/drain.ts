// An engine that is removed or stops answers its open connections with errors, so they end first (decision 065).
import { waitUntil } from '../../lib/index.js';
import { hasPortBlock, SERVING_CODES, slownessOf } from '../../schema/index.js';
import { membersOf } from '../spec/cluster-spec.js';
import { activeEngine, addressOf, type StepContext } from './context.js';
import { whileHolding } from './hold-clients.js';
import { awaitOpenRequests } from './open-requests.js';

/** A connection counts as idle after one second, and an upload may take a few. */
const DRAIN_MS = 5_000;
/** The agent ends a suspension after 30 s, so each of the two waits of its drain has this limit. */
const SUSPENDED_WAIT_MS = 10_000;
const POLL_MS = 200;
/** Time for a load balancer to notice that a node with an address of its own is not ready. */
const HEALTH_CHECKS_MS = 5_000;
/** Limit for a load balancer that can be asked to report that. */
const REPORTED_MS = 30_000;
/** Each poll renews the suspension. */
const RENEWAL_MS = 1_000;
/** Time for a restarted engine to unseal itself and to reach the leader. On a slow cluster, the suspension may end first. */
const RETURN_MS = 15_000;

/**
 * Waits until withdrawn or suspended nodes have no connections: busy ones end after their next response, and idle ones are reset. Skips
 * nodes that take traffic, do not answer or have no packet filter, and reports connections that stay.
 *
 * @param only IDs of the nodes. @default all
 * @param limitMs for the wait for slow requests, and for the one for connections. @default their own limits
 */
export async function drainWithdrawn(context: StepContext, only?: readonly string[], limitMs?: number): Promise<void> {
  const { access, spec, signal, progress } = context;
  const running = (await access.platform.machines()).filter(({ state }) => state === 'running');
  let remaining = running.map(({ id }) => id).filter((id) => only?.includes(id) ?? true);
  const isDrained = async (closeIdle: boolean) => {
    const countOf = async (id: string) => await (await access.platform.agent(id)).drainConnections({ closeIdle });
    const counts = await Promise.all(remaining.map((id) => countOf(id).catch(() => null)));
    remaining = remaining.filter((_, index) => counts[index]);
    return remaining.length === 0 || undefined;
  };
  if (await isDrained(false)) return;
  await awaitSlowRequests(context, limitMs);
  const deadlineMs = Math.min(DRAIN_MS * slownessOf(spec.settings), limitMs ?? Infinity);
  if (await waitUntil(() => isDrained(true), { deadlineMs, intervalMs: POLL_MS, signal })) return;
  progress(`clients still have connections to ${remaining.join(', ')}; their next request may fail`);
}

/** A connection that waits for a slow answer is silent too. One that never gets it must not keep the node. */
async function awaitSlowRequests(context: StepContext, limitMs?: number): Promise<void> {
  const limit = limitMs === undefined ? [] : [AbortSignal.timeout(limitMs)];
  const signal = AbortSignal.any([context.signal, ...limit]);
  await activeEngine(context)
    .then((engine) => awaitOpenRequests({ ...context, signal }, 'the leader', engine))
    .catch(() => context.signal.throwIfAborted());
}

/** Restarts an engine. If its node has clients and a packet filter, they move to the other nodes, or wait. */
export async function restartDrained(context: StepContext, id: string, isLeader: boolean): Promise<void> {
  const { access, spec, signal } = context;
  const agent = await access.platform.agent(id);
  const restart = () => agent.restart();
  const { admitted, follows, engine, holds_virtual_ip } = await agent.status();
  const hasClients = admitted && !follows && SERVING_CODES.has(engine.health_code ?? 0);
  if (!hasClients || membersOf(spec).length < 2) return await restart();
  // A snapshot can take minutes, in which the node should still serve. For the leader, the caller has waited.
  if (!isLeader) await awaitSlowRequests(context);
  if (!(await agent.setSuspended(true))) return await restart();
  try {
    const address = await addressOf(context, id);
    const isBalanced = spec.balancer_address !== null && holds_virtual_ip === undefined;
    if (isBalanced && !hasPortBlock(address)) await awaitWithdrawal(context, id);
    await drainWithdrawn(context, [id], SUSPENDED_WAIT_MS);
    await (isLeader ? whileHolding(context, { leader: id, prepare: async () => restart }) : restart());
    if (spec.seal.type === 'shamir') return;
    const deadlineMs = RETURN_MS * slownessOf(spec.settings);
    await (await access.logins.connect('operator', address)).awaitForwarding({ deadlineMs, signal });
  } finally {
    await agent.setSuspended(false);
  }
}

/** Waits until the load balancer sends no new connection to a suspended node. */
async function awaitWithdrawal({ access: { platform }, signal, progress }: StepContext, id: string): Promise<void> {
  const agent = await platform.agent(id);
  const suspendedUntil = (isOver: () => Promise<boolean>, deadlineMs: number) => {
    const poll = async () => {
      await agent.setSuspended(true);
      return (await isOver()) || undefined;
    };
    return waitUntil(poll, { deadlineMs, intervalMs: RENEWAL_MS, signal });
  };
  const delays = await platform.balancerDelays?.();
  if (delays) {
    progress(`waiting until the load balancer sends no more clients to ${id}`);
    await suspendedUntil(
      async () => ![undefined, 'healthy'].includes((await platform.targets())?.get(id)),
      REPORTED_MS,
    );
  }
  await suspendedUntil(async () => false, HEALTH_CHECKS_MS + (delays?.withdrawal ?? 0));
}
