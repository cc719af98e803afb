// What an operator wants to know of a cluster, from one observation. The checks of operations/health judge it.
import {
  compareVersions,
  isRemoved,
  type NodeState,
  PORTS,
  SERVING_CODES,
  type SnapshotState,
  type StatusReport,
} from '../../schema/index.js';
import { isInFuture } from '../../snapshots/index.js';
import { hasLeft, isNonVoter, quorumOf, toleranceInHosts } from '../model/index.js';
import type { NodeObservation } from '../observe/nodes.js';
import { leaderOf, type Observation } from '../observe/observe.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import { virtualIpOf } from './virtual-ip.js';

export type ClusterSummary = Omit<StatusReport, 'healthy' | 'problems'>;

/** @param loadBalancer null when it does not answer, or when the platform has none */
export function statusOf(
  spec: ClusterSpec,
  observation: Observation,
  loadBalancer: StatusReport['load_balancer'],
): ClusterSummary {
  const voters = votersOf(observation);
  const nodes = nodesOf(observation, new Set(voters));
  const live = nodes.filter((node) => node.voter && takesPart(node) && !isSick(observation, node.id));
  const custody = observation.observed.custody;
  return {
    environment: spec.environment,
    cluster_id: observation.observed.cluster?.clusterId ?? ('clusterId' in custody ? custody.clusterId : null),
    engine: runningEngine(spec, observation, voters),
    leader: observation.observed.cluster?.active ?? null,
    voters: voters.length,
    quorum: quorumOf(voters.length),
    failure_tolerance: Math.max(
      0,
      toleranceInHosts(
        voters.length,
        live.map(({ host }) => host),
      ),
    ),
    seal: { type: spec.seal.type },
    load_balancer: loadBalancer && { ...loadBalancer, port: spec.port ?? PORTS.api },
    ...virtualIpOf(spec, observation),
    nodes,
    snapshots: snapshotsOf(observation),
    paused: observation.observed.paused,
  };
}

/** The ids that have a vote in the Raft configuration; without a leader, in the last one that was seen. */
export function votersOf({ observed }: Observation): string[] {
  const servers = observed.cluster?.membership?.servers ?? observed.opState.lastServers;
  return servers.filter(({ voter }) => voter).map(({ id }) => id);
}

/** Whether a node takes part in the cluster. */
export function takesPart({ state, voter, follower }: StatusReport['nodes'][number]): boolean {
  return (state === 'active' || state === 'standby') && (voter || follower === true);
}

/** Whether its agent reports a fault. Such a node may still vote, but could not take over from another. */
export function isSick({ nodes }: Observation, id: string): boolean {
  return nodes.some(({ machine, status }) => machine.id === id && status !== null && status.faults.length > 0);
}

/** Too few voters are left to elect a leader, and the others have lost their machine or their data. */
export function quorumLost(environment: string, left: number, voters: number) {
  return {
    code: 'QRT-QUORUM-LOST',
    message: `the quorum is lost: ${left} of ${voters} voters left, ${quorumOf(voters)} needed`,
    fix: `Run \`npx quorate recover quorum ${environment}\`.`,
  } as const;
}

/** What the leader runs, or else a voter. The stack's engine may be that of a deploy that was held or rolled back. */
function runningEngine(
  { engine }: ClusterSpec,
  observation: Observation,
  voters: readonly string[],
): ClusterSpec['engine'] {
  const nodes = [leaderOf(observation), ...observation.nodes.filter(({ machine }) => voters.includes(machine.id))];
  const running = nodes.map((node) => node?.status?.engine).find((one) => one?.version);
  if (!running?.version || compareVersions(running.version, engine.version) === 0) return engine;
  return { name: running.release?.name ?? engine.name, version: running.version };
}

function nodesOf(observation: Observation, voters: ReadonlySet<string>): StatusReport['nodes'] {
  const leaderIndex = observation.observed.cluster?.appliedIndex ?? null;
  const hasLeader = observation.observed.cluster !== null;
  return observation.nodes.map((node) => {
    const index = node.status?.engine.applied_index ?? null;
    const left = hasLeft(observation.observed.opState, node.machine.id) && !voters.has(node.machine.id);
    return {
      id: node.machine.id,
      slot: node.machine.slot,
      zone: node.machine.zone,
      address: node.machine.address,
      ...(node.machine.host !== undefined && { host: node.machine.host }),
      version: node.status?.engine.version ?? null,
      image: node.machine.image,
      state: stateOf(node, { left, hasLeader }),
      voter: voters.has(node.machine.id),
      ...(isNonVoter(node.machine.id, observation.observed.opState) && { follower: true as const }),
      ...(node.status?.system && { system: node.status.system }),
      applied_index: index,
      lag: index === null || leaderIndex === null ? null : Math.max(0, leaderIndex - index),
    };
  });
}

/** The leader's report, with the newest snapshot of any node: a former leader may have a newer one on its disk. */
function snapshotsOf(observation: Observation): SnapshotState | null {
  const state = leaderOf(observation)?.status?.snapshots ?? null;
  const [kept] = observation.nodes
    .flatMap(({ status }) => status?.kept_snapshot ?? [])
    .filter(
      ({ cluster_id, taken }) =>
        cluster_id === observation.observed.cluster?.clusterId &&
        taken > (state?.newest ?? '') &&
        !isInFuture(taken, Date.now()),
    )
    .toSorted((a, b) => b.taken.localeCompare(a.taken));
  if (kept === undefined) return state;
  const empty = { duration_ms: null, failure: null, uncopied: null, copy_failure: null };
  return { ...(state ?? empty), newest: kept.taken, size: kept.size };
}

/**
 * State of a node as operators name it. It is down only if its machine or its engine has stopped. It is unknown if it
 * cannot be reached, or if it is a standby that is cut off from its leader, by its own word or its agent's.
 */
function stateOf(
  { machine, status }: NodeObservation,
  { left, hasLeader }: { readonly left: boolean; readonly hasLeader: boolean },
): NodeState {
  if (machine.state === 'stopped' || machine.state === 'gone') return 'down';
  if (!status) return 'unknown';
  const { health_code, initialized, sealed, process, is_leader, leader_address } = status.engine;
  // The engine of a node that has left is not asked.
  if (health_code === null && process === 'running' && left) return 'removed';
  if (health_code === null) return process === 'running' ? 'unknown' : 'down';
  if (isRemoved(status.engine)) return 'removed';
  if (initialized === false) return 'uninitialized';
  if (sealed) return 'sealed';
  if (!SERVING_CODES.has(health_code)) return 'unknown';
  if (health_code === 200) return 'active';
  // A deposed leader answers like any standby, but forwards no request until it has heard of its successor.
  if (hasLeader && is_leader === false && leader_address === null) return 'unknown';
  return status.faults.some(({ kind }) => kind !== 'audit') ? 'unknown' : 'standby';
}
