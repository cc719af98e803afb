import { type AutopilotConfiguration, type EngineClient, EngineError, EngineUnreachable } from '../../engine/index.js';
import { type AutopilotSettings, hasPeerSeal, parseDuration } from '../../schema/index.js';
import type { ClusterView } from '../access.js';
import type {
  CustodyState,
  HookState,
  Membership,
  Observed,
  ObservedCluster,
  ObservedNode,
  OperationState,
} from '../model/index.js';
import { readPause } from '../pause-store.js';
import { findPeerSeal } from '../peer-seal/record.js';
import { possibleLeaders, unanswered } from '../plan/index.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import { type NodeObservation, observeNodes } from './nodes.js';

/** One observation: what planning needs, and what `quorate status` shows beyond that. */
export interface Observation {
  readonly observed: Observed;
  readonly nodes: readonly NodeObservation[];
}

/** The node that is the leader; undefined when none does or when the leader is not known. */
export function leaderOf({ nodes, observed }: Observation): NodeObservation | undefined {
  return nodes.find(({ machine }) => machine.id === observed.cluster?.active);
}

/**
 * Observes machines, agents, load balancer and custody and, with the reader's login, the membership that the active
 * node reports.
 *
 * @param hook state of the user's hook, which only the operation that started it knows
 */
export async function observe(
  access: ClusterView,
  spec: ClusterSpec,
  opState: OperationState,
  hook: HookState | null = null,
): Promise<Observation> {
  const [nodes, { custody, secured }, paused, peers, balancerDelays] = await Promise.all([
    observeNodes(access.platform, spec, opState),
    access.keys(),
    readPause(access.store),
    hasPeerSeal(spec) ? findPeerSeal(access.store) : undefined,
    access.platform.balancerDelays?.(),
  ]);
  const expected = 'clusterId' in custody ? custody.clusterId : null;
  const current = nodes.filter(({ machine }) => !opState.stale.includes(machine.id));
  const cluster = await observeCluster(access, current, expected, secured);
  const latest = nodes.map((node) => node.observed);
  const observed = {
    nodes: [...latest, ...goneInitializer(latest, custody)],
    cluster,
    custody,
    secured,
    opState,
    paused,
    hook,
    missingPlugins: [],
    differences: [],
    ...(balancerDelays && { balancerDelays }),
    ...(peers && { peerSeal: { ...peers, members: peers.members.map(({ id }) => id) } }),
  };
  return { observed, nodes };
}

/** Like {@link observe}, for planning. Without a load balancer no stage reads the targets, for which every node is probed. */
export async function observeToPlan(
  access: ClusterView,
  spec: ClusterSpec,
  opState: OperationState,
  hook: HookState | null = null,
): Promise<Observation> {
  const platform = spec.balancer_address === null ? { ...access.platform, targets: async () => null } : access.platform;
  return await observe({ ...access, platform }, spec, opState, hook);
}

/**
 * Like {@link observe}, for a command that reports what it sees. If a node does not answer it observes again, and a
 * third time while that hides the leader. A rejected login is not repeated.
 */
export async function observeWithRetry(
  access: ClusterView,
  spec: ClusterSpec,
  opState: OperationState,
  progress?: (line: string) => void,
): Promise<Observation> {
  let observation = await observe(access, spec, opState);
  for (const awaited of [unanswered, possibleLeaders]) {
    const { observed, nodes } = observation;
    const rejected = nodes.filter(({ machine: { refusal } }) => refusal && refusal.code !== 'QRT-HOST-UNREACHABLE');
    const silent = awaited(observed).filter((id) => !rejected.some(({ machine }) => machine.id === id));
    if (silent.length === 0) break;
    progress?.(`no answer from ${silent.join(', ')}: asking again …`);
    observation = await observe(access, spec, opState);
  }
  const leader = leaderOf(observation);
  if (observation.observed.cluster?.loginFailure?.kind !== 'failed' || leader?.status?.faults.length)
    return observation;
  progress?.(`the login to ${leader?.machine.id} failed: trying again …`);
  return await observe(access, spec, opState);
}

/** The node that was asked to initialize, reported as gone when the platform no longer has it: planning must know. */
function goneInitializer(nodes: readonly ObservedNode[], custody: CustodyState): ObservedNode[] {
  if (custody.state !== 'intent' && custody.state !== 'reply') return [];
  const { node: id } = custody;
  if (nodes.some((node) => node.id === id)) return [];
  const slot = id.split('-')[0] ?? id;
  return [{ id, slot, machine: 'gone', known: true, report: null, configuration: 'none', target: 'absent' }];
}

/** The active node of the expected cluster. While custody knows no cluster id, only the one we initialize can exist. */
async function observeCluster(
  access: ClusterView,
  nodes: readonly NodeObservation[],
  expected: string | null,
  secured: boolean,
): Promise<ObservedCluster | null> {
  const active = nodes.filter(({ status }) => {
    const engine = status?.engine;
    return engine?.health_code === 200 && (expected === null || engine.cluster_id === expected);
  });
  const [leader] = active.sort((a, b) => (b.status?.engine.applied_index ?? 0) - (a.status?.engine.applied_index ?? 0));
  const engine = leader?.status?.engine;
  if (!leader || !engine?.cluster_id) return null;
  return {
    clusterId: engine.cluster_id,
    active: leader.machine.id,
    activeSince: engine.active_since === null ? Date.now() : Date.parse(engine.active_since),
    appliedIndex: engine.applied_index ?? 0,
    ...(secured ? await membershipOf(access, leader.machine.address) : { membership: null }),
  };
}

/** Null while the active node refuses the reader's login: just after an election, or when it has lost its vote. */
async function membershipOf(
  access: ClusterView,
  address: string,
): Promise<Pick<ObservedCluster, 'membership' | 'loginFailure'>> {
  try {
    return { membership: await readMembership(await access.logins.as(access.reader, address)) };
  } catch (error) {
    if (!(error instanceof EngineError || error instanceof EngineUnreachable)) throw error;
    return { membership: null, loginFailure: access.logins.failure(access.reader, address, error) };
  }
}

/** Reads members, autopilot settings and version history, which needs a login. Never call it with a standby. */
export async function readMembership(active: EngineClient): Promise<Membership> {
  const [servers, state, configuration, history] = await Promise.all([
    active.raft.configuration(),
    active.autopilot.state().catch(() => null),
    active.autopilot.configuration(),
    active.system.versionHistory(),
  ]);
  return {
    servers: servers.map(({ node_id, address, voter }) => ({
      id: node_id,
      address,
      voter,
      healthy: state?.servers[node_id]?.healthy ?? null,
    })),
    autopilot: autopilotSettings(configuration),
    versionHistory: history,
  };
}

/** Durations of the engine (`24h0m0s`, `10s`, `200ms`) as seconds. */
function autopilotSettings(configuration: AutopilotConfiguration): AutopilotSettings {
  return {
    cleanupDeadServers: configuration.cleanup_dead_servers,
    deadServerLastContactThreshold: parseDuration(configuration.dead_server_last_contact_threshold),
    lastContactThreshold: parseDuration(configuration.last_contact_threshold),
    maxTrailingLogs: configuration.max_trailing_logs,
    minQuorum: configuration.min_quorum,
    serverStabilizationTime: parseDuration(configuration.server_stabilization_time),
  };
}
