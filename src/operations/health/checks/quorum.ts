// The states behind the problems of all nodes, where a plain deploy is not the first fix.
import {
  desiredOf,
  hasUsableData,
  list,
  membersOf,
  quorumLost,
  quorumOf,
  sharesNeeded,
} from '../../../cluster/index.js';
import { deployCommand, OUTSIDE, peerKeysNeeded } from '../../../schema/index.js';
import type { Check, ClusterObservation } from '../check.js';
import { CLUSTER, node, ok, type Problem } from '../finding.js';
import { NODE_SYMPTOMS, needsPeople, openOperation } from './operations.js';

/** The nodes that are left look as if a firewall had cut them off, and none can join again. */
const SURVIVOR_SYMPTOMS = [...NODE_SYMPTOMS, 'QRT-UNREACHABLE', 'QRT-CUT-OFF', 'QRT-DATA-DAMAGED'];

/** Only the first that applies is reported. */
const CAUSES = [waiting, lostSite, totalLoss, lostQuorum, expired, keyless, rolledBack, sealed];

export const quorum: Check<'cluster'> = {
  name: 'quorum',
  observes: 'cluster',
  run(observed) {
    if (openOperation(observed) !== null) return [];
    const cause = CAUSES.map((find) => find(observed)).find((problem) => problem !== null);
    return [cause ?? ok()];
  },
};

function waiting({ spec, observation, report: { nodes } }: ClusterObservation): Problem | null {
  const { standby_of: other, environment } = spec;
  const areEmpty = nodes.length > 0 && nodes.every(({ state }) => state === 'uninitialized');
  if (other === null || observation.observed.custody.state !== 'none' || !areEmpty) return null;
  const [what, command] =
    other === OUTSIDE
      ? ['an external cluster', `adopt ${environment} --snapshot FILE`]
      : [other, `failover ${other} --to ${environment}`];
  return {
    code: 'QRT-STANDBY',
    severity: 'error',
    subject: CLUSTER,
    explains: NODE_SYMPTOMS,
    message: `${environment} waits for ${what}: its machines are ready and empty`,
    fix: `Nothing to do until you need it: \`npx quorate ${command}\`.`,
  };
}

/** No voter answers with data, and a non-voter does. */
function lostSite({ spec: { environment }, observation, report }: ClusterObservation): Problem | null {
  const { cluster, nodes, opState } = observation.observed;
  const hasData = (id: string) => nodes.some((one) => one.id === id && one.report?.hasData);
  const holders = report.nodes.filter(({ id }) => !opState.stale.includes(id) && hasData(id));
  if (cluster !== null || holders.length === 0 || holders.some(({ follower }) => !follower)) return null;
  return {
    code: 'QRT-PLACE-LOST',
    severity: 'critical',
    subject: CLUSTER,
    explains: SURVIVOR_SYMPTOMS,
    isDestructive: true,
    message: 'no voter answers, and only followers are left',
    fix: `If their machines are only switched off, \`${deployCommand(environment)}\` starts them and loses nothing. If their site is lost, run \`npx quorate failover ${environment} --to-followers\`.`,
  };
}

function hasLostLeader({ observation: { observed } }: ClusterObservation): boolean {
  return observed.cluster === null && 'clusterId' in observed.custody;
}

/** The nodes whose machine is not gone. One that has stopped or does not answer may still have its data (law 9). */
function existingNodes({ observation, report }: ClusterObservation) {
  const exists = (id: string) => observation.observed.nodes.some((one) => one.id === id && one.machine !== 'gone');
  return report.nodes.filter(({ id }) => exists(id));
}

function totalLoss(observed: ClusterObservation): Problem | null {
  const { spec, isRemote } = observed;
  const existing = existingNodes(observed);
  if (!hasLostLeader(observed) || existing.some(({ state }) => state !== 'uninitialized')) return null;
  const restore = `\`npx quorate restore ${spec.environment} --snapshot latest\``;
  const hasMachines = membersOf(spec).every(({ machine_id }) => existing.some(({ id }) => id === machine_id));
  const fix = hasMachines
    ? `Run ${restore}.`
    : `Run \`${deployCommand(spec.environment)}\` for new machines, then ${restore}.`;
  // A provider that is asked with the wrong credentials, from outside the network, reports every machine as gone.
  const doubt =
    'First check that you are connected to its network, with the credentials of its account and its current store.';
  return {
    code: 'QRT-TOTAL-LOSS',
    severity: 'critical',
    subject: CLUSTER,
    explains: NODE_SYMPTOMS,
    isDestructive: true,
    message: 'no machine has the data of the cluster: it has to be restored from a snapshot',
    fix: isRemote ? `${doubt} ${fix}` : fix,
  };
}

function lostQuorum(observed: ClusterObservation): Problem | null {
  const { environment } = observed.spec;
  const { nodes, opState } = observed.observation.observed;
  const voters = opState.lastServers.filter(({ voter }) => voter).length;
  const unusable = nodes.filter((one) => one.report?.hasData && !hasUsableData(one)).map(({ id }) => id);
  const holders = existingNodes(observed).filter(({ state }) => state !== 'uninitialized');
  const left = holders.filter(({ id, voter }) => voter && !unusable.includes(id));
  if (!hasLostLeader(observed) || left.length === 0 || left.length >= quorumOf(voters)) return null;
  const { code, message, fix } = quorumLost(environment, left.length, voters);
  const areStopped = left.some(({ state }) => state === 'down');
  return {
    code,
    severity: 'critical',
    subject: CLUSTER,
    explains: SURVIVOR_SYMPTOMS,
    isDestructive: true,
    message,
    fix: areStopped ? `Start the machines that are left: \`${deployCommand(environment)}\`. ${fix}` : fix,
  };
}

/** Nobody can connect to such an engine, not even its own agent, so it looks as if it hung. */
function expired({ spec: { environment }, observation }: ClusterObservation): Problem | null {
  const { cluster, nodes } = observation.observed;
  const ids = nodes.filter(({ report }) => report?.certificateExpired).map(({ id }) => id);
  if (cluster !== null || ids.length === 0) return null;
  return {
    code: 'QRT-CERTIFICATE-EXPIRES',
    severity: 'critical',
    subject: CLUSTER,
    explains: SURVIVOR_SYMPTOMS,
    message: `clients cannot connect to ${list(ids)}: the certificate has expired`,
    fix: `Run \`npx quorate certs renew ${environment}\`.`,
  };
}

/** Members that wait for the key of their peer seal: all do after a power cut of everything. */
function keyless({ spec, observation }: ClusterObservation): Problem | null {
  const { peerSeal, nodes } = observation.observed;
  const members = nodes.filter(({ id, report }) => peerSeal?.members.includes(id) && report?.keyRevision === null);
  const ids = members.map(({ id }) => id);
  if (ids.length === 0) return null;
  const { code, message, fix } = peerKeysNeeded(spec.environment, list(ids));
  return { code, severity: 'error', subject: node(...ids), explains: NODE_SYMPTOMS, message, fix };
}

function rolledBack({ spec, observation, report: { nodes } }: ClusterObservation): Problem | null {
  const { rollback } = observation.observed.opState;
  const leader = nodes.find(({ state }) => state === 'active');
  if (!leader || !membersOf(spec).some(({ machine_id }) => rollback?.nodes.includes(machine_id))) return null;
  return {
    code: 'QRT-ROLLED-BACK',
    severity: 'error',
    subject: CLUSTER,
    explains: NODE_SYMPTOMS,
    message: 'the last deploy was rolled back, and the old nodes serve',
    fix: `Put the old image (version ${leader.version}) back in the stack, then run \`${deployCommand(spec.environment)}\`.`,
  };
}

function sealed({ spec, observation: { observed }, report: { nodes } }: ClusterObservation): Problem | null {
  const ids = nodes.filter(({ state }) => state === 'sealed').map(({ id }) => id);
  // The stack already has the new seal, but a node that migrates to it still takes the shares.
  const isMigrating = observed.nodes.some(({ id, report }) => ids.includes(id) && report?.migration === true);
  if (ids.length === 0 || !(needsPeople(spec) || (isMigrating && spec.custody.type !== 'lab'))) return null;
  const { code, message, fix } = sharesNeeded(desiredOf(spec), observed, ids);
  return { code, severity: 'error', subject: node(...ids), explains: NODE_SYMPTOMS, message, fix };
}

export const CHECKS = [quorum];
