import { OpStateStore } from '../../cluster/index.js';
import type { Environment } from '../../environment/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';

/**
 * Leaves out the nodes that were declared lost, or have missed a failover. Unsealed, they could lead a second cluster
 * with outdated data, so they get neither shares nor keys.
 *
 * @param only the node that the operator has named
 * @throws QuorateError `QRT-NOT-A-MEMBER` when that is one of them
 */
export async function withoutGivenUp(
  { name, store }: Pick<Environment, 'name' | 'store'>,
  nodes: readonly string[],
  only?: string,
): Promise<string[]> {
  const { declaredLost, stale } = await new OpStateStore(store).read();
  const givenUp = [...declaredLost, ...stale];
  if (only === undefined || !givenUp.includes(only)) return nodes.filter((id) => !givenUp.includes(id));
  throw new QuorateError(
    'QRT-NOT-A-MEMBER',
    `the cluster has continued without ${only}: with its outdated data it must stay sealed`,
    `Run \`${deployCommand(name)}\`: it wipes that node.`,
  );
}
