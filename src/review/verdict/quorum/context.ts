import { isSecondary } from '../../../schema/index.js';
import { refusesDeletion } from '../../changes/protection.js';
import { arrives, exists, type Fleet, type FleetCluster, type FleetMachine, leaves } from '../../fleet/index.js';

/** One cluster and its machines, with the questions that every rule asks. */
export interface QuorumContext {
  readonly fleet: Fleet;
  readonly cluster: FleetCluster | undefined;
  /** Machines that are or become members. The machine of the seal is not one of them. */
  readonly members: readonly FleetMachine[];
  /** Those of the site that is the leader. The others are non-voters, whose loss costs no vote. */
  readonly voting: readonly FleetMachine[];
  readonly arriving: readonly FleetMachine[];
  readonly leaving: readonly FleetMachine[];
  /** Voters that are destroyed before their replacement exists. */
  readonly destroyedFirst: readonly FleetMachine[];
  /** The plan updates or creates the resource that converges the membership. */
  readonly converges: boolean;
  /** Planning failed before it reached the cluster, so a missing change of the cluster proves nothing. */
  readonly clusterNotPlanned: boolean;
  /** The whole cluster is destroyed, and nothing protects it. */
  readonly tornDown: boolean;
  /** The stack is destroyed after a first deploy that failed, which leaves no cluster in the state. */
  readonly unfinished: boolean;
  /** Null when the plan does not say. */
  readonly votersBefore: number | null;
  /** Voters that are known to be gone or stopped before the apply. */
  readonly deadBefore: number;
  readonly votersAfter: number | null;
}

/** The context of the cluster of a fleet. @param isDestroy whether the plan deletes the whole stack */
export function quorumContext(fleet: Fleet, errored = false, isDestroy = false): QuorumContext {
  const cluster = fleet.clusters.find(({ action }) => action !== 'destroy') ?? fleet.clusters[0];
  const members = fleet.machines.filter(({ role }) => role !== 'seal');
  const [lead] = (cluster?.before ?? cluster?.after)?.keys() ?? [];
  const voting = members.filter(({ slot }) => !lead || !slot || isSecondary(slot) === isSecondary(lead));
  const leaving = members.filter(leaves);
  const goes = cluster?.action === 'destroy' && !refusesDeletion(cluster.raw.change.before);
  const unfinished = isDestroy && cluster === undefined;
  return {
    fleet,
    cluster,
    members,
    voting,
    arriving: members.filter(arrives),
    leaving,
    destroyedFirst: voting.filter(leaves).filter(({ destroyedFirst }) => destroyedFirst),
    converges: cluster !== undefined && (cluster.action === 'create' || cluster.action === 'update'),
    clusterNotPlanned: errored && (cluster === undefined || cluster.outside),
    unfinished,
    tornDown: (goes === true || unfinished) && members.every(({ action }) => action === 'destroy'),
    votersBefore: unfinished ? 0 : votersBefore(cluster, members),
    deadBefore: deadBefore(cluster, members),
    votersAfter: votersAfter(cluster, members),
  };
}

/** The votes that go with these machines. */
export function votesOf({ voting }: QuorumContext, machines: readonly FleetMachine[]): number {
  return machines.filter((machine) => machine.alive && voting.includes(machine)).length;
}

/** Votes that must agree: more than half. */
export function quorumOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

function votersBefore(cluster: FleetCluster | undefined, members: readonly FleetMachine[]): number | null {
  if (cluster?.action === 'create') return 0;
  if (cluster?.before != null) return cluster.before.size;
  // Without a cluster resource, every machine may be a voter. Deposed machines are not counted.
  return members.filter((machine) => exists(machine) && !machine.deposed).length;
}

/** Number of slots whose member is down, or whose machines are gone or stopped. Slots without a machine are live. */
function deadBefore(cluster: FleetCluster | undefined, members: readonly FleetMachine[]): number {
  const slots = [...(cluster?.before?.keys() ?? [])];
  return slots.filter((slot) => {
    if (cluster?.down.has(slot) === true) return true;
    const machines = members.filter((machine) => machine.slot === slot);
    return machines.length > 0 && machines.every(({ alive }) => !alive);
  }).length;
}

function votersAfter(cluster: FleetCluster | undefined, members: readonly FleetMachine[]): number | null {
  if (cluster?.action === 'destroy') return 0;
  if (cluster !== undefined) return cluster.after?.size ?? null;
  return members.filter(({ action, deposed }) => !deposed && action !== 'destroy' && action !== 'forget').length;
}
