// A successful apply is no evidence of health: only an observation after it is.
import { takesPart } from '../../cluster/index.js';
import { type Environment, notDeployed } from '../../environment/index.js';
import { type CommandIO, waitUntil } from '../../lib/index.js';
import type { StatusReport } from '../../schema/index.js';
import { readStatus } from '../status/status.js';

interface Repair {
  /** What it did, in a few words. */
  readonly done: string;
  /** Those whose machines it replaced. @default none */
  readonly slots?: readonly string[];
  /** How long the load balancer and the nodes' own checks may take to follow, in milliseconds. @default 20000 */
  readonly deadlineMs?: number;
}

/**
 * Reads the status after a repair, and reports it.
 *
 * @returns whether the cluster has a leader, and a node serves in each of its slots
 */
export async function verifyRepair(
  { note }: Pick<CommandIO, 'note'>,
  environment: Environment,
  { done, slots = [], deadlineMs = 20_000 }: Repair,
): Promise<boolean> {
  let status: StatusReport | undefined;
  const isHealthy = async () => {
    status = await readStatus(environment);
    return status?.healthy === false ? undefined : true;
  };
  await waitUntil(isHealthy, { deadlineMs, intervalMs: 2_000 });
  if (status === undefined) throw notDeployed(environment);
  const { healthy, problems, leader, nodes } = status;
  const left = problems.map(({ code, message }) => `${code}: ${message}`).join('; ');
  note(
    `${environment.name}: ${healthy ? `healthy again: ${done}` : `not healthy after the repair (${done}): ${left}`}`,
  );
  return leader !== null && slots.every((slot) => nodes.some((node) => node.slot === slot && takesPart(node)));
}
