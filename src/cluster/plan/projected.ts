import type { EngineCapabilities } from '../../engine/index.js';
import { compareVersions } from '../../schema/index.js';
import type { Desired, Membership, NodeReport, Observed, ObservedNode, RaftServer } from '../model/index.js';

/** A projected observation, and its time. */
export interface Projected {
  readonly observed: Observed;
  readonly now: number;
}

/** What a projection needs to know besides the step. */
export interface ProjectionContext {
  readonly desired: Desired;
  readonly capabilities: EngineCapabilities;
}

/** The same observation with one node different. */
export function changeNode(observed: Observed, id: string, change: (node: ObservedNode) => ObservedNode): Observed {
  return { ...observed, nodes: observed.nodes.map((node) => (node.id === id ? change(node) : node)) };
}

/** The same observation with one node's report different; nothing changes for a node that cannot be reached. */
export function changeReport(observed: Observed, id: string, change: Partial<NodeReport>): Observed {
  return changeNode(observed, id, (node) =>
    node.report === null ? node : { ...node, report: { ...node.report, ...change } },
  );
}

/** The same observation with another membership; nothing changes while it cannot be read. */
function changeMembership(observed: Observed, change: (membership: Membership) => Membership): Observed {
  const { cluster } = observed;
  if (cluster === null || cluster.membership === null) return observed;
  return { ...observed, cluster: { ...cluster, membership: change(cluster.membership) } };
}

/** The same observation with other servers. */
export function changeServers(
  observed: Observed,
  change: (servers: readonly RaftServer[]) => readonly RaftServer[],
): Observed {
  return changeMembership(observed, (membership) => ({ ...membership, servers: change(membership.servers) }));
}

/** The same observation with the version history that a new leader reads from the restored storage of an older version. */
export function rereadHistory(observed: Observed): Observed {
  const { returnTo } = observed.opState;
  if (returnTo?.done !== true) return observed;
  const isKept = (version: string) => compareVersions(version, returnTo.version) <= 0;
  return changeMembership(observed, (membership) => ({
    ...membership,
    versionHistory: membership.versionHistory.filter(isKept),
  }));
}

/** The same observation with other autopilot settings. */
export function changeAutopilot(observed: Observed, change: Partial<Membership['autopilot']>): Observed {
  return changeMembership(observed, (membership) => ({
    ...membership,
    autopilot: { ...membership.autopilot, ...change },
  }));
}
