import {
  type ClusterSpec,
  type Logins,
  membersOf,
  type Observation,
  OpStateStore,
  readSpec,
} from '../cluster/index.js';
import type { CallOptions } from '../engine/index.js';
import { machineId, nodeAt, slownessOf } from '../schema/index.js';
import { outdatedStore } from '../state/index.js';
import type { Environment } from './environment.js';
import { observerLogins, readPlanningAccess } from './planning-access.js';

/** A node that is down must not delay a recovery for longer. */
const ANSWER_MS = 1_500;

/**
 * Checks that the store is not older than its cluster. A store from a backup lists machines that were replaced since,
 * so that a healthy cluster looks lost, and every fix for that would harm it.
 *
 * @param observation an observation that the caller already has
 * @throws QuorateError `QRT-STORE-OUTDATED`
 */
export async function assertCurrentStore(environment: Environment, observation?: Observation): Promise<void> {
  const spec = await readSpec(environment.store);
  const unknown = spec ? await unrecordedNodes(environment, spec, observation) : [];
  if (unknown.length === 0) return;
  throw outdatedStore(environment, `its cluster is running on ${unknown.join(', ')}`);
}

/** Ids or addresses of the cluster's running nodes that the store has never heard of. */
async function unrecordedNodes(
  environment: Environment,
  spec: ClusterSpec,
  observation?: Observation,
): Promise<readonly string[]> {
  const [opState, client] = await Promise.all([
    new OpStateStore(environment.store).read(),
    environment.platformClient(),
  ]);
  // The members of a cluster that is being adopted, or that has moved, are not ours.
  if (opState.joining !== null || opState.movedTo !== null) return [];
  const machines = (await client.machines()).filter(({ role }) => role === 'member');
  const remembered = [
    ...membersOf(spec).map(({ machine_id, address }) => ({ id: machine_id, address })),
    ...opState.lastServers.map(({ id, address }) => ({ id, address: nodeAt(address) })),
    ...machines.filter(({ id }) => id in opState.nodes),
  ];
  const recorded = [...remembered, ...machines.filter(({ claimed }) => claimed)];
  const isUnrecorded = (id: string) => isOurs(id) && recorded.every((one) => one.id !== id);
  const addresses = [...new Set(recorded.map(({ address }) => address))];
  // A lost node that has come back still names the leader that it knew last.
  const asked = new Set(recorded.flatMap(({ id, address }) => (opState.declaredLost.includes(id) ? [] : address)));

  const found = observation?.observed.cluster?.membership ?? (await askNodes(environment, spec, addresses, asked));
  if (typeof found === 'string') return [found];
  if (!found) return ((await client.unrecorded?.()) ?? []).filter(isUnrecorded);
  const running = found.servers.filter(({ healthy }) => healthy).map(({ id }) => id);
  // Machines of the local host keep their own records, which are current even if the store knows none of them.
  const knowsAny = found.servers.some(({ id }) => remembered.some((one) => one.id === id));
  return running.filter((id) => (knowsAny ? isUnrecorded(id) : isOurs(id)));
}

const isOurs = (id: string) => machineId.safeParse(id).success;

interface Members {
  readonly servers: readonly { readonly id: string; readonly healthy: boolean | null }[];
}

/**
 * Asks the endpoint and the recorded nodes for their leader. Returns its address if it is not one of `addresses`, else
 * the members that it reports; null when nobody knows a leader. Only nodes with a certificate of the store's CA count.
 */
async function askNodes(
  environment: Environment,
  { balancer_address: endpoint, port, settings }: ClusterSpec,
  addresses: readonly string[],
  asked: ReadonlySet<string>,
): Promise<string | Members | null> {
  const access = await readPlanningAccess(environment.store).catch(() => undefined);
  if (!access) return null;
  const logins = observerLogins(environment, { settings }, access);
  const within = { deadlineMs: ANSWER_MS * slownessOf(settings) };
  const enough = new AbortController();
  const leaderAt = async (address: string, through = {}) => {
    const engine = await logins.connect('observer', address, through);
    return nodeAt(new URL((await engine.leader({ ...within, signal: enough.signal })).leader_cluster_address).host);
  };
  try {
    const reachesEndpoint = endpoint !== null && (await environment.platformClient()).dialEngine === null;
    const leader = await Promise.any([
      ...[...asked].map((address) => leaderAt(address)),
      ...(reachesEndpoint ? [leaderAt(endpoint, { port: port ?? undefined })] : []),
    ]);
    return addresses.includes(leader) ? await membersAt(logins, leader, within) : leader;
  } catch {
    return null;
  } finally {
    enough.abort();
    await logins.close();
  }
}

async function membersAt(logins: Logins, leader: string, within: CallOptions): Promise<Members> {
  // A standby still names a leader that hangs, and a login has no short deadline.
  await (await logins.connect('observer', leader)).health(within);
  const { servers } = await (await logins.as('observer', leader)).autopilot.state(within);
  return { servers: Object.entries(servers).map(([id, { healthy }]) => ({ id, healthy })) };
}
