import { type ClusterSpec, type Observation, statusOf } from '../../src/cluster/index.js';
import type { Check, ClusterObservation, Observations } from '../../src/operations/health/check.js';
import { isProblem, type Problem } from '../../src/operations/health/finding.js';
import { runChecks } from '../../src/operations/health/run.js';
import { healthOf, type Status } from '../../src/operations/status/status.js';
import type { AgentStatus, StatusReport } from '../../src/schema/index.js';
import { spec, THREE } from './cluster/spec/example.js';

/** What an agent reports in addition to its engine, when nothing has happened. */
const QUIET = {
  identity: {},
  observations: { paths: [], unsealed_ms: 0, unknown: [], exits: [], leadership_lost_ms_ago: [], dropped_audit: [] },
};

/** The input of the checks. @param deployed @default three nodes without a load balancer */
export function clusterOf(
  { observed, nodes }: Observation,
  deployed: ClusterSpec = spec(THREE, { balancer_address: null }),
  balancer: StatusReport['load_balancer'] = null,
): ClusterObservation {
  const complete = nodes.map((node) => ({
    ...node,
    status: node.status && ({ ...QUIET, ...node.status } as AgentStatus),
  }));
  const observation = { observed, nodes: complete };
  const report = statusOf(deployed, observation, balancer);
  return { spec: deployed, observation, report, firewalls: new Map(), unread: [], isRemote: false, now: Date.now() };
}

/** What `quorate status` reports from the checks of the agents' answers. */
export async function statusFrom(cluster: ClusterObservation): Promise<Status> {
  return { ...cluster.report, ...healthOf(await runChecks({ cluster })) };
}

/** The problems that one check finds. @param observed only what that check reads */
export async function foundBy<Kind extends keyof Observations>(
  check: Check<Kind>,
  observed: object,
): Promise<Problem[]> {
  return (await check.run(observed as Observations[Kind])).filter(isProblem);
}
