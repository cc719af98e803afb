import {
  type JobContext,
  list,
  nodeOf,
  type PlanContext,
  possibleLeaders,
  problemError,
  SilentNodes,
  unknownLeader,
} from '../../cluster/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';
import { throwawayOn } from './throwaway.js';

/** A cluster whose keys are in custody and whose data is left only in snapshots. */
export interface LostCluster {
  readonly clusterId: string;
  /** The empty node that gets the snapshot. */
  readonly firstNode: string;
  /** Throwaway clusters of an unfinished restore, which nobody needs: the operation that made each, by node. */
  readonly leftovers: ReadonlyMap<string, string>;
  /** Machines that the operator declared lost. None of them may ever be started again with its data. */
  readonly lost: readonly string[];
}

/**
 * Describes a cluster of which only keys and snapshots are left; null when it has an active node, or never existed.
 *
 * @param declaredLost machines that will not come back, as the operator says (law 9)
 * @throws QuorateError `QRT-NO-LEADER` while a node still has data, `QRT-NODE-UNREACHABLE` while one may have some,
 * `QRT-NO-MACHINE` while the new machines are not there yet.
 */
export async function lostCluster(
  context: JobContext,
  planContext: PlanContext,
  declaredLost: readonly string[],
): Promise<LostCluster | null> {
  const { observed, wanted } = planContext;
  const { custody } = observed;
  if (custody.state !== 'confirmed') return null;
  const leftovers = await leftoversOn(context, wanted);
  if (observed.cluster !== null && leftovers.size === 0) return null;
  assertNothingLeft(planContext, leftovers, declaredLost);
  assertNewMachines(planContext);
  const [firstNode = ''] = wanted;
  return { clusterId: custody.clusterId, firstNode, leftovers, lost: declaredLost };
}

async function leftoversOn(context: JobContext, wanted: readonly string[]): Promise<ReadonlyMap<string, string>> {
  const found = await Promise.all(wanted.map(async (id) => [id, await throwawayOn(context, id)] as const));
  return new Map(found.flatMap(([id, operation]) => (operation === null ? [] : [[id, operation] as const])));
}

function assertNothingLeft(
  { observed, wanted, desired: { environment } }: PlanContext,
  leftovers: ReadonlyMap<string, string>,
  declaredLost: readonly string[],
): void {
  const holders = observed.nodes.filter(({ id, report }) => report?.hasData === true && !leftovers.has(id));
  if (holders.length > 0) {
    const unseen = possibleLeaders(observed).filter((id) => !declaredLost.includes(id));
    if (unseen.length > 0) throw problemError(unknownLeader(unseen, environment));
    const ids = holders.map(({ id }) => id);
    throw new QuorateError(
      'QRT-NO-LEADER',
      `no node is active, and ${list(ids)} still ${ids.length === 1 ? 'holds' : 'hold'} data of the cluster, which is newer than any snapshot`,
      `Bring back a majority first: ${deployCommand(environment)}, quorate unseal ${environment}. If you do not need a machine's data, destroy that machine first.`,
    );
  }
  const silent = observed.nodes.filter(
    ({ id, machine, report }) =>
      report === null && machine !== 'gone' && !wanted.includes(id) && !declaredLost.includes(id),
  );
  if (silent.length === 0) return;
  const ids = silent.map(({ id }) => id);
  throw new SilentNodes(
    ids,
    `${list(ids)} cannot be reached, and may still hold data that is newer than any snapshot`,
    `Bring it back. If it will not come back, declare it lost: quorate restore ${environment} --lost ${ids.join(' ')}.`,
  );
}

function assertNewMachines(planContext: PlanContext): void {
  const missing = planContext.wanted.filter((id) => nodeOf(planContext, id).report?.enrolled !== true);
  if (missing.length === 0) return;
  const { environment } = planContext.desired;
  throw new QuorateError(
    'QRT-NO-MACHINE',
    `the machines ${list(missing)} are gone or do not answer; a restore needs empty machines that run`,
    `Create new ones: ${deployCommand(environment)} creates them and ends with QRT-KEYS-WITHOUT-CLUSTER; then restore.`,
  );
}
