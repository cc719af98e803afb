import { type ClusterSpec, type JobContext, list, readPlanContext, SilentNodes } from '../../cluster/index.js';
import { type EntryIn, SealedStore } from '../../custody/index.js';
import { type Environment, withCluster } from '../../environment/index.js';
import { QuorateError } from '../../schema/index.js';

/** The environment that the cluster moves away from, and what can be observed of the cluster. */
export interface Origin {
  readonly environment: Environment;
  readonly spec: ClusterSpec;
  readonly keys: EntryIn<'confirmed'>;
  /** Null when the cluster has no leader. */
  readonly leader: string | null;
  /** Machines whose engine may run and whose agent answers. */
  readonly reached: readonly string[];
}

/** What the operator says about the environment that the cluster moves away from. */
export interface OriginOptions {
  /** Stop a cluster that still serves. */
  readonly stop: boolean;
  /** Machines that do not answer and will not come back. */
  readonly lost: readonly string[];
}

/**
 * Observes the old cluster. Two clusters with the same data must never run: a leader has to be stopped, and machines
 * that do not answer have to be known to be dead.
 *
 * @throws QuorateError `QRT-FAILOVER-ALIVE`, `QRT-NODE-UNREACHABLE`, `QRT-NOT-DEPLOYED`
 */
export async function originOf(
  environment: Environment,
  spec: ClusterSpec,
  { stop, lost }: OriginOptions,
  signal: JobContext['signal'],
): Promise<Origin> {
  const { name } = environment;
  const keys = await new SealedStore(environment.store, spec.name).read();
  if (keys?.state !== 'confirmed') throw noKeys(name);
  const planContext = await withCluster(environment, spec, (access) => readPlanContext({ access, spec, signal }));
  const { observed, leader } = planContext;
  const silent = observed.nodes.filter(
    ({ id, machine, report }) => report === null && machine !== 'gone' && machine !== 'stopped' && !lost.includes(id),
  );
  if (silent.length > 0) {
    const ids = silent.map(({ id }) => id);
    throw new SilentNodes(
      ids,
      `${list(ids)} of ${name} cannot be reached and may still serve: a second cluster would revoke its leases`,
      `Bring it back, or declare it lost: --lost ${ids.join(' ')}. Nothing was changed.`,
    );
  }
  if (leader !== null && !stop) {
    throw new QuorateError(
      'QRT-FAILOVER-ALIVE',
      `${leader} of ${name} is the leader and serves clients; a failover is for a cluster that is down`,
      'For a planned move, add --stop: it takes a last snapshot and stops every engine first. Nothing was changed.',
    );
  }
  const reached = observed.nodes.filter(({ report }) => report !== null).map(({ id }) => id);
  return { environment, spec, keys, leader, reached };
}

function noKeys(name: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-DEPLOYED',
    `${name} has no keys in custody: it never had a cluster, or it was destroyed`,
    'Specify the environment whose cluster is to move. Nothing was changed.',
  );
}
