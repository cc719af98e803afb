import type { EngineCapabilities } from '../../engine/index.js';
import {
  type Desired,
  isNonVoter,
  NO_NODE_RECORD,
  type NodeRecord,
  type Observed,
  type ObservedNode,
  type OperationState,
  type RaftServer,
  votingOf,
} from '../model/index.js';
import { wayBackOf } from './downgrade.js';
import { isLive } from './node-state.js';

/** Everything that the stages look at, derived once from what is desired and observed. */
export interface PlanContext {
  readonly desired: Desired;
  /** Without the nodes that may have data from before a failover. */
  readonly observed: Observed;
  readonly capabilities: EngineCapabilities;
  readonly now: number;
  readonly opState: OperationState;
  /** Ids of the nodes that are to be members, voters first: the old ones in a rollback, else the desired ones. */
  readonly wanted: readonly string[];
  /** Wanted ids that are to vote, and those that must not (law 14). */
  readonly voting: readonly string[];
  readonly following: readonly string[];
  /** Nodes that answer again, with data from before a failover. */
  readonly returned: readonly string[];
  /** Wanted ids that were in no converged plan yet. */
  readonly newcomers: readonly string[];
  /** The nodes that a rollback would return to. */
  readonly established: readonly string[];
  /** True during the cluster's first deploy, when no client uses it yet. */
  readonly bootstrapping: boolean;
  /** Empty while the membership cannot be read. */
  readonly servers: readonly RaftServer[];
  readonly voters: readonly string[];
  readonly members: ReadonlySet<string>;
  readonly live: ReadonlySet<string>;
  /** Members that are not wanted, in the order of the Raft configuration. */
  readonly retirees: readonly string[];
  /** Members that are not wanted, and `non-voters` that vote: none of them may keep a vote, or lead. */
  readonly outgoing: readonly string[];
  readonly leader: string | null;
  readonly rollingBack: boolean;
  /** Why a rollback that was decided cannot be carried out any more. */
  readonly noWayBack: string | null;
}

/** Derives the context; pure. */
export function planContextOf(
  desired: Desired,
  current: Observed,
  capabilities: EngineCapabilities,
  now: number,
): PlanContext {
  const { opState, cluster } = current;
  const isStale = (id: string) => opState.stale.includes(id);
  const observed =
    opState.stale.length === 0 ? current : { ...current, nodes: current.nodes.filter(({ id }) => !isStale(id)) };
  const servers = cluster?.membership?.servers ?? [];
  const members = new Set(servers.map((server) => server.id));
  const live = new Set(observed.nodes.filter((node) => members.has(node.id) && isLive(node, observed)).map(idOf));
  const asked = desired.nodes.map(idOf);
  const bootstrapping = opState.established === null && servers.every((server) => asked.includes(server.id));
  const established = opState.established ?? (bootstrapping ? [] : presumablyEstablished(observed, servers, asked));
  const back = wayBackOf(desired, observed, established);
  const ids = (back.kind === 'open' ? back.nodes : asked).filter((id) => !isStale(id));
  const voting = votingOf(ids, opState);
  // While Vault leads a move to OpenBao, it would give non-voters a vote: they join when OpenBao is the leader.
  const following = capabilities.nonVoters ? ids.filter((id) => isNonVoter(id, opState)) : [];
  const wanted = [...voting, ...following];
  return {
    desired,
    observed,
    capabilities,
    now,
    opState,
    wanted,
    voting,
    following,
    returned: current.nodes.filter(({ id, report }) => isStale(id) && report !== null).map(idOf),
    newcomers: wanted.filter((id) => !established.includes(id)),
    established,
    bootstrapping,
    servers,
    voters: servers.filter((server) => server.voter).map(idOf),
    members,
    live,
    retirees: servers.filter((server) => !wanted.includes(server.id)).map(idOf),
    outgoing: servers.filter(({ id, voter }) => !wanted.includes(id) || (voter && following.includes(id))).map(idOf),
    leader: cluster?.active ?? null,
    rollingBack: back.kind === 'open',
    noWayBack: back.kind === 'closed' ? back.reason : null,
  };
}

/** What was observed of a node. A node that was not observed counts as unreachable, not as down. */
export function nodeOf(ctx: PlanContext, id: string): ObservedNode {
  const found = ctx.observed.nodes.find((node) => node.id === id);
  if (found !== undefined) return found;
  const slot = id.split('-')[0] ?? id;
  return { id, slot, machine: 'unknown', known: true, report: null, configuration: 'none', target: 'unknown' };
}

/** What is remembered of a node. */
export function recordOf(ctx: PlanContext, id: string): NodeRecord {
  return ctx.opState.nodes[id] ?? NO_NODE_RECORD;
}

/** Ids as a reader wants them in a sentence. */
export function list(ids: readonly string[]): string {
  return ids.length < 2 ? ids.join('') : `${ids.slice(0, -1).join(', ')} and ${ids.at(-1) ?? ''}`;
}

/** `one` for a single id, `more` for several. */
export function verb(ids: readonly string[], one: string, more: string): string {
  return ids.length === 1 ? one : more;
}

function idOf(of: { readonly id: string }): string {
  return of.id;
}

/** Guesses the old nodes when no state is left: voters that are not desired, and desired voters that take traffic. */
function presumablyEstablished(
  observed: Observed,
  servers: readonly RaftServer[],
  asked: readonly string[],
): readonly string[] {
  const admitted = observed.nodes.filter(({ report }) => report?.admitted === true).map(idOf);
  return servers
    .filter(({ id, voter }) => voter || (isNonVoter(id, observed.opState) && admitted.includes(id)))
    .map(idOf)
    .filter((id) => !asked.includes(id) || admitted.includes(id));
}
