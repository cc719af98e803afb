import { assertLed, contextOnceSettled, isInSync, type PlanContext } from '../../cluster/index.js';
import { deployCommand, QuorateError } from '../../schema/index.js';
import type { Job, Preparation } from '../job/job.js';
import { removal } from './remove.js';
import { leadershipMove } from './step-down.js';

/**
 * Takes a member out before its replacement has joined, because that needs its address. This is the one exception to
 * law 1, and the plan says so: the other voters have to be a quorum on their own.
 */
export function vacateJob(node: string, address: string): Preparation<void> {
  return async (context): Promise<Job<void>> => {
    const planContext = await contextOnceSettled(context, node);
    const leader = assertLed(planContext);
    const conclude = async () => undefined;
    if (!planContext.members.has(node)) return { steps: [], conclude };
    assertMayVacate(planContext, node);
    const move = leader === node ? leadershipMove(planContext, node, `${node} is the leader, and has to leave`) : [];
    return { steps: [...move, removal(node, `its replacement needs its address ${address}`)], conclude };
  };
}

/** @throws QuorateError `QRT-QUORUM-AT-RISK` when a voter that serves would leave while another one does not serve */
export function assertMayVacate({ voters, live, observed, desired }: PlanContext, node: string): void {
  if (!voters.includes(node) || !live.has(node)) return;
  const able = observed.nodes.filter((one) => live.has(one.id) && isInSync(one, observed)).map(({ id }) => id);
  const lacking = voters.filter((id) => id !== node && !able.includes(id));
  if (lacking.length === 0 && voters.length >= 3) return;
  throw new QuorateError(
    'QRT-QUORUM-AT-RISK',
    `${node} has to leave before its replacement can start, and ${lacking.length > 0 ? `${lacking.join(', ')} is not healthy and in sync` : `there are only ${voters.length} voters`}`,
    `Bring back the voters that are down, or give the host a second address; then ${deployCommand(desired.environment)}.`,
  );
}
