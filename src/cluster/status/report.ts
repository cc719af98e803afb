import {
  compareVersions,
  deployCommand,
  describeStep,
  destroyCommand,
  isRemoved,
  type NodeFault,
  type NodeState,
  PORTS,
  type Problem,
  SERVING_CODES,
  type SnapshotState,
  type StatusReport,
} from '../../schema/index.js';
import { isInFuture } from '../../snapshots/index.js';
import type { MachineView } from '../access.js';
import {
  hasLeft,
  isMutating,
  isNonVoter,
  type JoiningRecord,
  quorumOf,
  toleranceInHosts,
  votingOf,
} from '../model/index.js';
import { faultProblem } from '../node-faults.js';
import type { NodeObservation } from '../observe/nodes.js';
import { leaderOf, type Observation } from '../observe/observe.js';
import { wrappingProblems } from '../peer-seal/wrapping.js';
import { decide, joiningProblem, noteObservation, possibleLeaders, unanswered } from '../plan/index.js';
import { type ClusterSpec, membersOf } from '../spec/cluster-spec.js';
import { capabilitiesNow, desiredOf } from '../spec/desired.js';
import { causeOf, withCause } from './cause.js';
import { expiringCertificates, expiringNames } from './certificates.js';
import {
  fullDisks,
  problemsOf,
  removed,
  type SealServerView,
  type Surplus,
  staleSnapshots,
  unreplicatedSnapshots,
  unshippedAudit,
  withRemoval,
  wrongClocks,
} from './problems.js';
import { serverFileProblems } from './server-files.js';
import { virtualIpOf, virtualIpProblems } from './virtual-ip.js';

const LIVE = new Set(['active', 'standby']);

/**
 * What an operator wants to know of a cluster, from one observation of it.
 *
 * @param loadBalancer null when it does not answer, or when the platform has none
 * @param sealServer null when members unseal without a server of ours
 */
export function statusOf(
  spec: ClusterSpec,
  observation: Observation,
  loadBalancer: StatusReport['load_balancer'],
  sealServer: SealServerView | null = null,
): StatusReport {
  const servers = observation.observed.cluster?.membership?.servers ?? observation.observed.opState.lastServers;
  const voters = servers.filter(({ voter }) => voter).map(({ id }) => id);
  const nodes = nodesOf(observation, new Set(voters));
  const live = nodes.filter(({ id, state }) => voters.includes(id) && LIVE.has(state));
  const custody = observation.observed.custody;
  const report = {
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
  const silent = observation.nodes.filter(hasSilentHost).map(({ machine }) => machine);
  const declared = membersOf(spec).map(({ machine_id }) => machine_id);
  const context = {
    desired: votingOf(declared, observation.observed.opState),
    surplus: nodes.filter(({ id, voter }) => !voter && !declared.includes(id)).map(({ id }) => id),
    balancer_address: spec.balancer_address,
    seal_server: sealServer,
    explained: [
      ...observation.nodes.filter(({ status }) => faultsOf(status).length > 0).map(({ machine }) => machine.id),
      ...observation.observed.opState.stale,
      ...silent.map(({ id }) => id),
    ],
    silent,
    unanswered: unanswered(observation.observed).filter((id) => voters.includes(id)),
    possibleLeaders: possibleLeaders(observation.observed),
    running: observation.nodes.filter(({ status }) => status !== null).map(({ machine }) => machine.id),
  };
  const { joining } = observation.observed.opState;
  const problems = withCause(causeOf(spec, observation.observed, nodes), [
    ...recoveryProblems(observation, spec.environment),
    // Who leads and votes in a foreign cluster is not known here.
    ...(joining === null ? problemsOf({ ...report, ...context }) : [joiningReport(joining, spec.environment)]),
    ...staleNodes(observation, spec.environment),
    ...silentHosts(silent, report),
    ...nodeFaults(observation, { environment: spec.environment, surplus: context.surplus }),
    ...ghosts(voters, nodes, spec.environment),
    ...expiringCertificates(observation, spec.environment, Date.now()),
    ...expiringNames(observation, spec, Date.now()),
    ...serverFileProblems(observation, spec, Date.now()),
    ...virtualIpProblems(report, observation),
    ...wrappingProblems(observation),
    ...fullDisks(observation),
    ...wrongClocks(observation),
    ...unshippedAudit(observation),
    ...unreplicatedSnapshots(observation, spec.environment),
    ...staleSnapshots(spec, report.snapshots, Date.now()),
  ]);
  if (problems.length === 0) problems.push(...unfinished(spec, observation));
  return { ...report, healthy: problems.length === 0, problems };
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

function faultsOf(status: NodeObservation['status']): readonly NodeFault[] {
  return status?.faults ?? [];
}

function nodeFaults({ nodes, observed }: Observation, { environment, surplus = [] }: Surplus): Problem[] {
  const servers = observed.cluster?.membership?.servers;
  return nodes.flatMap(({ machine, status }) =>
    // A log that is full on purpose has a problem of its own.
    faultsOf(status)
      .filter(({ kind }) => kind !== 'audit' || !status?.audit?.refusing)
      .map((fault) => {
        // A removed node of OpenBao continues as a standby, and its agent sees only that no log arrives.
        const hasBeenRemoved = fault.kind === 'log' && servers?.every(({ id }) => id !== machine.id);
        const { code, message, fix } = hasBeenRemoved
          ? removed(machine.id, environment)
          : faultProblem(fault, machine, environment);
        return withRemoval({ environment, surplus }, machine.id, { code, message, fix });
      }),
  );
}

function staleNodes({ nodes, observed }: Observation, environment: string): Problem[] {
  const ids = nodes.map(({ machine }) => machine.id).filter((id) => observed.opState.stale.includes(id));
  if (ids.length === 0) return [];
  return [
    {
      code: 'QRT-STALE',
      message: `the cluster continued without ${ids.join(', ')} in a failover: the data there is out of date`,
      fix: `When the machines can be reached, run \`${deployCommand(environment)}\`: it wipes them and lets them join.`,
    },
  ];
}

/** One problem for each host that is silent, or rejects the login. Only the operator can say that a host is dead (law 9). */
function silentHosts(
  silent: readonly MachineView[],
  { environment, failure_tolerance: spare }: Pick<StatusReport, 'environment' | 'failure_tolerance'>,
): Problem[] {
  return [...new Set(silent.map(({ host }) => host))].map((host) => {
    const there = silent.filter((machine) => machine.host === host);
    const ids = there.map(({ id }) => id);
    const removals = ids.map((id) => `\`quorate node remove ${environment} ${id} --lost\``).join(' and ');
    return (
      there.find(({ refusal }) => refusal)?.refusal ?? {
        code: 'QRT-HOST-UNREACHABLE',
        message: `neither ${ids.join(', ')} nor its host ${host} answers; without it, ${spare} more hosts may fail`,
        fix: `If the host is off, switch it on: its node starts by itself. If it is dead, run ${removals}, put another host in its place in the stack, and deploy.`,
      }
    );
  });
}

function hasSilentHost({ machine: { host, state, refusal }, status }: Observation['nodes'][number]): boolean {
  return host !== undefined && status === null && (state === 'unknown' || refusal !== undefined);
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

/** Voters whose machine is gone still count in every vote. */
function ghosts(voters: readonly string[], nodes: StatusReport['nodes'], environment: string) {
  return voters
    .filter((id) => !nodes.some((node) => node.id === id))
    .map((id) => ({
      code: 'QRT-GHOST-VOTER',
      message: `${id} has a vote and no machine`,
      fix: `Run \`${deployCommand(environment)}\`: it joins a replacement and removes the dead peer.`,
    }));
}

function joiningReport(joining: JoiningRecord, environment: string): Problem {
  const { code, message, fix } = joiningProblem(joining, environment);
  return { code, message, fix };
}

function recoveryProblems({ observed }: Observation, environment: string) {
  const { recovery, movedTo } = observed.opState;
  if (movedTo !== null) {
    return [
      {
        code: 'QRT-MOVED',
        message: `its cluster was taken over by ${movedTo}`,
        fix: `It must never run at the same time as that cluster: \`${destroyCommand(environment)}\` once you are sure.`,
      },
    ];
  }
  if (recovery === null || recovery.quorum) return [];
  return [
    {
      code: 'QRT-RECOVERY-UNDERWAY',
      message: `${recovery.node} is in recovery mode since ${recovery.since}, started by ${recovery.by}, and every other node is stopped`,
      fix: `End it with \`quorate recover finish ${environment}\`.`,
    },
  ];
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
  return faultsOf(status).some(({ kind }) => kind !== 'audit') ? 'unknown' : 'standby';
}

/**
 * What the next deploy would do, or why it would be held. A cluster that needs a deploy is not healthy, whether or not
 * anything else tells why.
 */
export function unfinished(spec: ClusterSpec, { observed }: Observation, now = Date.now()): readonly Problem[] {
  // A pause is told elsewhere: it delays the steps and does not change them.
  const noted = { ...observed, paused: null, opState: noteObservation(observed, now) };
  const decision = decide(desiredOf(spec), noted, capabilitiesNow(spec, noted), now);
  if (decision.kind === 'nothing') return [];
  if (decision.kind !== 'steps') {
    const { code, message, fix } = decision.problem;
    return [{ code, message, fix }];
  }
  // After leadership has moved, for example, a deploy would only wait until all nodes follow.
  const next = decision.steps.find((planned) => isMutating(planned.step));
  if (next === undefined) return [];
  const { step, reason } = next;
  return [
    {
      code: 'QRT-UNFINISHED',
      message: `a deploy is needed: ${describeStep(step)}, because ${reason}`,
      fix: `Run \`${deployCommand(spec.environment)}\`.`,
    },
  ];
}
