import { isDeepStrictEqual } from 'node:util';
import {
  type ClusterSpec,
  capabilitiesNow,
  desiredOf,
  isInForce,
  judgePair,
  leaderOf,
  noteObservation,
  type Observation,
  plan,
} from '../cluster/index.js';
import { withUnixLineEnds } from '../schema/index.js';

/**
 * Whether a deploy would find nothing to do; `unknown` when too little of the cluster could be observed. The state is
 * then kept, because unknown is not down (law 9).
 */
export function isConverged(spec: ClusterSpec, { observed }: Observation): boolean | 'unknown' {
  const now = Date.now();
  const noted = { ...observed, paused: null, opState: noteObservation(observed, now) };
  const { kind } = plan(desiredOf(spec), noted, capabilitiesNow(spec, noted), now);
  // After `quorate rollback --restore` the next deploy has work: it restores the snapshot or cancels the return.
  // So it has when it starts machines that a failover has left behind.
  const { returnTo, stale } = observed.opState;
  if (kind === 'nothing')
    return returnTo === null && !Object.values(spec.members).some(({ machine_id }) => stale.includes(machine_id));
  const unseen = observed.nodes.some(
    ({ machine, report }) => machine === 'unknown' || (machine === 'running' && !report),
  );
  return unseen && observed.cluster === null ? 'unknown' : false;
}

/**
 * Whether the store has another configuration than the state: that of a deploy that failed or was killed. The cluster
 * may have converged to it, so that a reverted stack equals the state and still has to be applied (law 16).
 */
export function isOfFailedDeploy(spec: ClusterSpec, prior: ClusterSpec): boolean {
  const names = Object.keys(spec) as (keyof ClusterSpec)[];
  return names.some((name) => !isDeepStrictEqual(withUnixLineEnds(spec[name]), withUnixLineEnds(prior[name])));
}

/** Last entry of `drift` when the deploy has more to do than to correct it. */
const MEMBERS_DIFFER = 'the members differ, too';

/** Marks drift that is not all: only then may the deploy take steps that matter to the quorum. */
export function markedDrift(drift: readonly string[], spec: ClusterSpec, observation: Observation): string[] {
  if (drift.length === 0) return [];
  const { observed } = observation;
  const { autopilot } = desiredOf(spec);
  const cluster = observed.cluster?.membership
    ? { ...observed.cluster, membership: { ...observed.cluster.membership, autopilot } }
    : observed.cluster;
  const isAll = isConverged(spec, { ...observation, observed: { ...observed, cluster, differences: [] } }) === true;
  return isAll ? [...drift] : [...drift, MEMBERS_DIFFER];
}

/** Whether this drift is all in which the cluster differs from its stack. */
export function isOnlyDrift(drift: readonly string[]): boolean {
  return drift.length > 0 && !drift.includes(MEMBERS_DIFFER);
}

/** Settings of the engine that differ from the declared ones, autopilot included, to be shown in a plan. */
export function driftOf(spec: ClusterSpec, { observed }: Observation): string[] {
  const present = observed.cluster?.membership?.autopilot;
  const wanted = desiredOf(spec).autopilot;
  const autopilot = present === undefined || isInForce(wanted, present) ? [] : ['autopilot has other settings'];
  return [...observed.differences, ...autopilot];
}

/**
 * Corrects engine and members in the state after a total loss was restored with the former engine. That engine leads on
 * the machines of the last deploy, and a plan from the engine in the state would refuse to go back to it.
 */
export function restoredSince(
  prior: Pick<ClusterSpec, 'engine'>,
  { engine, members }: ClusterSpec,
  observation: Observation,
): Partial<Pick<ClusterSpec, 'engine' | 'members'>> {
  const leader = leaderOf(observation)?.observed.report;
  const isOurs = leader?.release?.name === engine.name && leader.version === engine.version;
  return isOurs && judgePair(prior.engine, engine).verdict === 'refused' ? { engine, members } : {};
}

/**
 * Corrects seal and members in the state after a total loss was restored from escrow. The cluster then has the Shamir
 * seal, on machines that the state does not know, and a plan from the seal in the state would refuse to leave that one.
 */
export function restoredFromEscrow(
  prior: Pick<ClusterSpec, 'seal' | 'members'>,
  { seal, members }: ClusterSpec,
  { observed: { custody, cluster } }: Observation,
): Partial<Pick<ClusterSpec, 'seal' | 'members'>> {
  const hasLost = prior.seal.type !== 'shamir' && seal.type === 'shamir';
  const isOpenedByShares = cluster !== null && custody.state === 'confirmed' && custody.seal === 'shamir';
  const isOnKnownMachine = Object.values(prior.members).some(({ machine_id }) => machine_id === cluster?.active);
  return hasLost && isOpenedByShares && !isOnKnownMachine ? { seal, members } : {};
}
