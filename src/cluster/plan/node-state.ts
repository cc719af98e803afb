import { SERVING_CODES } from '../../schema/index.js';
import { isNonVoter, type Observed, type ObservedNode, quorumOf } from '../model/index.js';
import { standsStill } from '../node-faults.js';

/** Whether the node's own agent shows a running, unsealed engine of this cluster that serves and gets its log. */
export function isServing(node: ObservedNode, clusterId: string): boolean {
  const { report } = node;
  return (
    report !== null &&
    node.machine !== 'gone' &&
    report.process === 'running' &&
    report.sealed === false &&
    report.removed !== true &&
    !standsStill(report) &&
    report.clusterId === clusterId &&
    report.healthCode !== null &&
    SERVING_CODES.has(report.healthCode)
  );
}

/**
 * Whether a standby already runs with a new seal while the storage still has the former one. Until the next leader has
 * migrated the storage, OpenBao reports neither the health nor the cluster id of such a node.
 */
function isAhead({ machine, report }: ObservedNode): boolean {
  const isOpen = report?.process === 'running' && report.sealed === false;
  return machine !== 'gone' && isOpen && report.migration === true && report.clusterId === null;
}

/** Whether the leader has no cluster port: then its autopilot hears of nobody, and calls all others unhealthy. */
function isUnheard({ cluster, nodes }: Observed): boolean {
  const faults = nodes.find(({ id }) => id === cluster?.active)?.report?.faults ?? [];
  return faults.some(({ kind }) => kind === 'port' || kind === 'port-taken');
}

/** Whether a node serves: its own agent says so, and the leader's autopilot does not call it unhealthy. */
export function isLive(node: ObservedNode, observed: Observed): boolean {
  const { cluster } = observed;
  if (cluster === null) return false;
  const judged = cluster.membership?.servers.find((server) => server.id === node.id)?.healthy;
  const healthy = isUnheard(observed) ? null : judged;
  return isServing(node, cluster.clusterId) ? healthy !== false : isAhead(node) && healthy === true;
}

/** Whether a node has data with which it can take part in an election. */
export function hasUsableData({ report }: ObservedNode): boolean {
  return report?.hasData === true && report.removed !== true && !report.faults.some(({ kind }) => kind === 'data');
}

/**
 * The members that run Vault while others run OpenBao. Once OpenBao has been the leader, they crash at every start.
 * Without a leader, only their logs show whether that has happened.
 */
export function vaultBesideOpenBao({ nodes, opState }: Observed): readonly string[] {
  const members = nodes.filter(({ id }) => opState.lastServers.some((server) => server.id === id));
  const running = (engine: string) => members.filter(({ report }) => report?.release?.name === engine);
  return running('openbao').length === 0 ? [] : running('vault').map(({ id }) => id);
}

/**
 * The failed joiners that would explain why the unsealed voters elect no leader, if they got a vote after the membership
 * was last read. Without a leader, only the voters' logs show whether they did. Empty if they explain nothing.
 */
export function unseenVoters({ nodes, opState }: Observed): readonly string[] {
  const usable = nodes.filter(hasUsableData);
  const voters = opState.lastServers.filter(({ voter }) => voter).map(({ id }) => id);
  const failed = opState.lastServers
    .filter(({ id, voter }) => !voter && !isNonVoter(id, opState) && !usable.some((node) => node.id === id))
    .map(({ id }) => id);
  const open = usable.filter(({ id, report }) => voters.includes(id) && report?.sealed === false).length;
  return open >= quorumOf(voters.length) && open < quorumOf(voters.length + failed.length) ? failed : [];
}

/** Whether a machine is verified to be down: by the platform, or because the operator declared it lost (law 9). */
export function isProvenDead(node: ObservedNode, observed: Observed): boolean {
  return node.machine === 'gone' || node.machine === 'stopped' || observed.opState.declaredLost.includes(node.id);
}
