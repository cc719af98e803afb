import { type JobContext, type JoiningRecord, quorumOf, type RaftServer, toleranceOf } from '../../cluster/index.js';
import { EngineClient, EngineError, EngineUnreachable, type Health } from '../../engine/index.js';
import { waitUntil } from '../../lib/index.js';
import { nodeAt, QuorateError } from '../../schema/index.js';

/** Time for an election. Engines that nobody tuned take up to ten seconds to notice that their leader is gone. */
const LEADER_MS = 40_000;
const ANSWER_MS = 2_000;

/** Where a foreign cluster is, and which one it is. */
type ClusterAddress = Pick<JoiningRecord, 'address' | 'ca' | 'clusterId'>;

/** A cluster whose members are on both sides, as the one node that leads it reports it. */
export interface MixedView {
  /** Node id of the leader. */
  readonly leader: string;
  /** For how long it has been the leader, milliseconds, by its own clock. */
  readonly ledFor: number;
  readonly appliedIndex: number;
  readonly members: readonly RaftServer[];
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

  /** @param token a root token of that cluster; it stays in the memory of this process */
  constructor(readonly token: string) {}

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
    await Promise.all([...this.#outside.values()].map((client) => client.close()));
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
      'Check that this host reaches them and that a majority of its members runs, then run the same command again.',
    );
  }

  async #find({ access }: JobContext, { address, ca, clusterId }: ClusterAddress): Promise<MixedView | undefined> {
    const machines = (await access.platform.machines()).filter(({ state }) => state === 'running');
    const ours = new Map<string, EngineClient>(
      await Promise.all(
        machines.map(async (machine) => {
          const client = await access.logins.connect('operator', machine.address);
          return [machine.address, client.withToken(this.token)] as const;
        }),
      ),
    );
    const reported = await Promise.all(
      [this.server(address, ca), ...ours.values()].map((client) =>
        client.leader({ deadlineMs: ANSWER_MS }).then(
          ({ leader_address }) => leader_address,
          () => '',
        ),
      ),
    );
    for (const leader of new Set(reported.filter((one) => one !== ''))) {
      const own = URL.canParse(leader) ? ours.get(nodeAt(leader)) : undefined;
      const engine = own ?? this.server(leader, ca);
      const health = await engine.health({ deadlineMs: ANSWER_MS }).catch(() => null);
      if (health?.code !== 200 || health.body?.cluster_id !== clusterId) continue;
      return await viewOf(engine, health, own === undefined ? ca : null).catch(unlessPassing);
    }
    return undefined;
  }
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

/** Voters, and how many of them may fail, once these nodes vote and those do not: "5 voters, 2 may fail". */
export function votesAfter(
  { members }: Pick<MixedView, 'members'>,
  { joined = [], left = [] }: { readonly joined?: readonly string[]; readonly left?: readonly string[] },
): string {
  const now = members.filter(({ voter }) => voter).map(({ id }) => id);
  const voters = new Set([...now, ...joined].filter((id) => !left.includes(id))).size;
  return `${voters} ${voters === 1 ? 'voter' : 'voters'}, of which ${toleranceOf(voters, voters)} may fail (quorum ${quorumOf(voters)})`;
}
