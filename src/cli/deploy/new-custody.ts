import * as z from 'zod';
import type { CommandIO } from '../../lib/index.js';
import { quorateCluster, quorateOperator } from '../../schema/resources/index.js';
import type { StackPlan } from '../../terraform/stack-plan.js';

const plan = z.object({ resource_changes: z.array(z.unknown()) });
const newCluster = z.object({
  type: z.literal(quorateCluster.type),
  change: z.object({
    before: z.null(),
    after: z.object({ custody: quorateCluster.attributes.custody.type, standby_of: z.null() }),
  }),
});

/** Who gets the shares of the cluster that this plan creates; undefined when it creates none. */
export function newCustodyOf({ json }: Pick<StackPlan, 'json'>) {
  const changes = plan.safeParse(json).data?.resource_changes ?? [];
  return changes.map((change) => newCluster.safeParse(change).data?.change.after.custody).find(Boolean);
}

/** Whether the plan's machines run on this host: others need the operator's key. */
export function isOnThisComputer({ json }: Pick<StackPlan, 'json'>): boolean {
  const operator = z.object({ type: z.literal(quorateOperator.type) });
  return !plan.safeParse(json).data?.resource_changes.some((change) => operator.safeParse(change).success);
}

/** Lists the people who get the shares of a new cluster. The review for a terminal is too short to show them. */
export async function noteHolders({ note }: Pick<CommandIO, 'note'>, planned: Pick<StackPlan, 'json'>): Promise<void> {
  const custody = newCustodyOf(planned);
  if (custody?.type !== 'pgp') return;
  const { describeHolders } = await import('../../cluster/index.js');
  note(`\nThe shares go to ${describeHolders(custody)}.`);
}
