import { OpStateStore, quorumOf } from '../cluster/index.js';
import type { Environment } from '../environment/index.js';

/**
 * What the store and the platform know of the voters, beyond Terraform's state. An apply changes none of it before the
 * convergence, so that both plans of Terraform get the same answer.
 */
export interface Voters {
  /** The voters that were seen last. */
  readonly all: readonly string[];
  /** Those whose machines still exist. */
  readonly left: readonly string[];
  /** Former members that a quorum recovery or a failover has given up. */
  readonly givenUp: readonly string[];
}

export async function readVoters(environment: Environment): Promise<Voters> {
  const { lastServers, declaredLost, stale } = await new OpStateStore(environment.store).read();
  const all = lastServers.filter(({ id, voter }) => voter && !declaredLost.includes(id)).map(({ id }) => id);
  const client = await environment.platformClient();
  const states = await Promise.all(all.map((id) => client.state(id)));
  return { all, left: all.filter((_, index) => states[index] !== 'gone'), givenUp: [...declaredLost, ...stale] };
}

/** Whether only a quorum recovery helps. After a total loss a deploy does: it creates the machines for the restore. */
export function isQuorumLost({ all, left }: Voters): boolean {
  return left.length > 0 && left.length < quorumOf(all.length);
}
