import {
  type ClusterSpec,
  type JobContext,
  type JoiningRecord,
  membersOf,
  quorumOf,
  type RaftServer,
  toleranceInHosts,
  toleranceOf,
} from '../../cluster/index.js';
import { EngineClient, EngineError, EngineUnreachable, type Health } from '../../engine/index.js';
import { counted, waitUntil } from '../../lib/index.js';
import { hasPortBlock, ipOf, QuorateError } from '../../schema/index.js';
import type { OldServer } from './in-place/old-server.js';
import type { InPlaceServers } from './in-place/servers.js';

/** Time for an election. Engines that nobody tuned take up to ten seconds to notice that their leader is gone. */
const LEADER_MS = 40_000;
const ANSWER_MS = 2_000;

/** Where a foreign cluster is, and which one it is. */
export type ClusterAddress = Pick<JoiningRecord, 'address' | 'ca' | 'clusterId'>;

/** A cluster whose members are on both sides, as the one node that leads it reports it. */
export interface MixedView {
  /** Node id of the leader. */
  readonly leader: string;
  /** For how long it has been the leader, milliseconds, by its own clock. */
  readonly ledFor: number;
  readonly appliedIndex: number;
  readonly members: readonly RaftServer[];
  /** The IP address of the server of each member and node, where they can share one. @default they cannot */
  readonly hosts?: Readonly<Record<string, string>>;
  /** The leader's client, with the person's token. */
  readonly engine: EngineClient;
  /** The CA of the leader's certificate; null when it is one of our machines. */
  readonly ca: string | null;
}

/**
 * Finds and asks the leader of a cluster that has members outside of this environment. Its leader may be any of them:
 * ours are known by the platform and have certificates of our CA, the others are only known to their cluster.
 */
export class MixedCluster {
  readonly #outside = new Map<string, EngineClient>();
  readonly answering: InPlaceServers['answering'];
  readonly oldServers: InPlaceServers['old'];
  readonly lost: InPlaceServers['lost'];
  readonly isInPlace: boolean;

  /**
   * @param token a root token of that cluster; it stays in the memory of this process
   * @param servers those of our nodes, if its own members run on them. @default they run elsewhere
   */
  constructor(
    readonly token: string,
    servers?: InPlaceServers,
  ) {
    [this.answering, this.oldServers, this.lost] = [servers?.answering ?? [], servers?.old ?? [], servers?.lost ?? []];
    this.isInPlace = servers !== undefined;
  }

  /** The IDs of our nodes, without those of lost servers. */
  nodesOf(spec: ClusterSpec): string[] {
    const ids = membersOf(spec).map(({ machine_id }) => machine_id);
    return ids.filter((id) => this.lost.every(({ node }) => node !== id));
  }

  /** The old installation on the server of this node, if there is one. */
  alongside(node: string): OldServer | undefined {
    return this.oldServers.find((server) => server.node.id === node);
  }

  /** A server that is not ours, with the person's token. */
  server(address: string, ca: string): EngineClient {
    const known = this.#outside.get(address);
    if (known !== undefined) return known;
    const opened = new EngineClient({ address, tls: { ca }, token: () => this.token });
    this.#outside.set(address, opened);
    return opened;
  }

  /** Closes the connections to servers that are not ours. */
  async close(): Promise<void> {
    await Promise.all(
      [...this.#outside.values(), ...this.oldServers.map(({ engine }) => engine)].map((client) => client.close()),
    );
    this.#outside.clear();
  }

  /** @throws QuorateError `QRT-NO-LEADER` when no member of this cluster leads it */
  async observe(context: JobContext, where: ClusterAddress): Promise<MixedView> {
    const observe = () => this.#find(context, where);
    const found = await waitUntil(observe, { deadlineMs: LEADER_MS, intervalMs: 300, signal: context.signal });
    if (found !== undefined) return found;
    throw new QuorateError(
      'QRT-NO-LEADER',
      `no leader of cluster ${where.clusterId} was found through ${where.address} or the machines of ${context.spec.environment}`,
      `Check that this host reaches them and that a majority of its members runs, then run the same command again.${this.isInPlace ? ' If a server is dead, add --lost with its address.' : ''}`,
    );
  }

  async #find({ access }: JobContext, { address, ca, clusterId }: ClusterAddress): Promise<MixedView | undefined> {
    const machines = (await access.platform.machines()).filter(
      ({ id, state }) => state === 'running' && this.lost.every(({ node }) => node !== id),
    );
    const ours = await Promise.all(
      machines.map(async (machine) => (await access.logins.connect('operator', machine.address)).withToken(this.token)),
    );
    const others = this.isInPlace ? this.oldServers.map(({ engine }) => engine) : [this.server(address, ca)];
    // The address that a leader advertises may be that of a proxy, or lead to another node by now.
    const found =
      (await activeOf([...ours, ...others], clusterId)) ??
      (this.isInPlace ? undefined : await activeOf(await this.#advertised([...ours, ...others], ca), clusterId));
    if (found === undefined) return undefined;
    const view = await viewOf(found.engine, found.health, ours.includes(found.engine) ? null : ca).catch(unlessPassing);
    if (view === undefined || !machines.some((one) => one.host !== undefined && hasPortBlock(one.address))) return view;
    const hosts = [
      ...[...view.members, ...machines].map((one) => [one.id, ipOf(one.address)]),
      ...this.oldServers.map(({ record }) => [record.nodeId, record.ip]),
    ];
    return { ...view, hosts: Object.fromEntries(hosts) };
  }

  /** The leaders that these servers name. */
  async #advertised(servers: readonly EngineClient[], ca: string): Promise<EngineClient[]> {
    const answers = await Promise.all(servers.map((one) => one.leader({ deadlineMs: ANSWER_MS }).catch(() => null)));
    return [...new Set(answers.flatMap((one) => one?.leader_address || []))].map((one) => this.server(one, ca));
  }
}

/** The first of these servers to answer as the active node of this cluster. */
async function activeOf(servers: readonly EngineClient[], clusterId: string) {
  const ask = async (engine: EngineClient) => {
    const health = await engine.health({ deadlineMs: ANSWER_MS });
    if (health.code !== 200 || health.body?.cluster_id !== clusterId) throw new Error('it is not active');
    return { engine, health };
  };
  return await Promise.any(servers.map(ask)).catch(() => undefined);
}

/** A leader that is about to change fails to answer; one that refuses the token continues doing so. */
function unlessPassing(error: unknown): undefined {
  if (error instanceof EngineUnreachable) return undefined;
  if (!(error instanceof EngineError)) throw error;
  if (error.status === 403) throw tokenRefused(error);
  return undefined;
}

/** The error for a token that this cluster does not know, or that may not do what is needed. */
export function tokenRefused(cause: unknown): QuorateError {
  return new QuorateError(
    'QRT-ADOPT',
    'the cluster refuses the token in VAULT_TOKEN',
    'Give a root token of that cluster: docs/guides/adopt.md shows how to generate one. Nothing was changed.',
    { cause },
  );
}

async function viewOf(engine: EngineClient, { body }: Health, ca: string | null): Promise<MixedView | undefined> {
  const [servers, autopilot, { active_time, raft_applied_index }] = await Promise.all([
    engine.raft.configuration(),
    engine.autopilot.state().catch(() => null),
    engine.leader(),
  ]);
  const leader = servers.find((server) => server.leader)?.node_id;
  if (leader === undefined || active_time === undefined) return undefined;
  return {
    leader,
    ledFor: Math.max(0, (body?.server_time_utc ?? 0) * 1000 - Date.parse(active_time)),
    appliedIndex: raft_applied_index ?? 0,
    members: servers.map(({ node_id, address, voter }) => ({
      id: node_id,
      address,
      voter,
      healthy: autopilot?.servers[node_id]?.healthy ?? null,
    })),
    engine,
    ca,
  };
}

/** Voters, and how many of them or of their servers may fail, once these nodes vote and those do not. */
export function votesAfter(
  { members, hosts }: Pick<MixedView, 'members' | 'hosts'>,
  { joined = [], left = [] }: { readonly joined?: readonly string[]; readonly left?: readonly string[] },
): string {
  const now = members.filter(({ voter }) => voter).map(({ id }) => id);
  const ids = [...new Set([...now, ...joined])].filter((id) => !left.includes(id));
  const voters = ids.length;
  const servers = hosts && ids.map((id) => hosts[id] ?? id);
  const where = servers ? ` on ${counted(new Set(servers).size, 'server')}` : '';
  const tolerance = servers ? toleranceInHosts(voters, servers) : toleranceOf(voters, voters);
  return `${counted(voters, 'voter')}${where}, of which ${tolerance} may fail (quorum ${quorumOf(voters)})`;
}

/** Whether the other healthy voters are a quorum while this member is stopped and still counts. */
export function survivesStop({ members }: Pick<MixedView, 'members'>, node: string): boolean {
  const voters = members.filter(({ voter }) => voter);
  return voters.filter(({ id, healthy }) => id !== node && healthy === true).length >= quorumOf(voters.length);
}

/** The order in which these nodes leave: those that are down first (law 3), and the leader last (law 6). */
export function leavingOrder(
  { members, leader }: Pick<MixedView, 'members' | 'leader'>,
  nodes: readonly string[],
): string[] {
  const rank = (node: string) =>
    node === leader ? 2 : Number(members.some(({ id, healthy }) => id === node && healthy !== false));
  return nodes.toSorted((a, b) => rank(a) - rank(b));
}
