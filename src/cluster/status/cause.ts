import { deployCommand, OUTSIDE, type Problem, peerKeysNeeded, type StatusReport } from '../../schema/index.js';
import { isTakingOver, type Observed, quorumOf } from '../model/index.js';
import { list } from '../plan/context.js';
import { awaitsTakeover, takeoverProblem } from '../plan/joining.js';
import { hasUsableData } from '../plan/node-state.js';
import { sharesNeeded, unsealAdvice } from '../plan/stages/unseal.js';
import { type ClusterSpec, membersOf } from '../spec/cluster-spec.js';
import { desiredOf } from '../spec/desired.js';

type Nodes = StatusReport['nodes'];

/** The state behind the problems of all nodes, where a plain deploy is not the first fix; null when there is none. */
export function causeOf(spec: ClusterSpec, observed: Observed, nodes: Nodes): Problem | null {
  const { recovery, movedTo, joining } = observed.opState;
  if (recovery?.quorum) return recovering(spec, observed, recovery.node, nodes);
  if (isTakingOver(observed.opState)) return takingOver(spec);
  if (recovery !== null || movedTo !== null || joining !== null) return null;
  if (awaitsTakeover(observed)) return takeoverProblem(spec.environment);
  return (
    waiting(spec, observed, nodes) ??
    lostSite(spec, observed, nodes) ??
    loss(spec, observed, nodes) ??
    expired(spec, observed) ??
    keyless(spec, observed) ??
    rolledBack(spec, observed, nodes) ??
    sealed(spec, observed, nodes)
  );
}

/** A quorum recovery restarts its survivor, so that it stops there if people hold the shares. */
function recovering(spec: ClusterSpec, { custody }: Observed, survivor: string, nodes: Nodes): Problem {
  const { environment } = spec;
  const isSealed = needsPeople(spec) && nodes.some(({ id, state }) => id === survivor && state === 'sealed');
  const first = isSealed ? `${unsealAdvice(custody, `${environment} --node ${survivor}`)} ` : '';
  return {
    code: 'QRT-RECOVERY-UNDERWAY',
    message: `the recovery of the quorum with ${survivor} is not finished`,
    fix: `${first}Finish it with \`npx quorate recover quorum ${environment}\`.`,
  };
}

function takingOver({ environment }: ClusterSpec): Problem {
  return {
    code: 'QRT-FAILOVER-UNDERWAY',
    message: 'the failover to the followers is not finished',
    fix: `Finish it with \`npx quorate failover ${environment} --to-followers\`.`,
  };
}

/** No voter answers with data, and a non-voter does. */
function lostSite(
  { environment }: ClusterSpec,
  { cluster, nodes: observed, opState }: Observed,
  nodes: Nodes,
): Problem | null {
  const holders = nodes.filter(
    ({ id }) => !opState.stale.includes(id) && observed.some((node) => node.id === id && node.report?.hasData),
  );
  if (cluster !== null || holders.length === 0 || holders.some(({ follower }) => !follower)) return null;
  return {
    code: 'QRT-PLACE-LOST',
    message: 'no voter answers, and only followers are left',
    fix: `If their machines are only switched off, \`${deployCommand(environment)}\` starts them and loses nothing. If their site is lost, run \`npx quorate failover ${environment} --to-followers\`.`,
  };
}

function needsPeople({ seal, custody }: ClusterSpec): boolean {
  return seal.type === 'shamir' && custody.type !== 'lab';
}

function waiting({ standby_of: other, environment }: ClusterSpec, { custody }: Observed, nodes: Nodes): Problem | null {
  const areEmpty = nodes.length > 0 && nodes.every(({ state }) => state === 'uninitialized');
  if (other === null || custody.state !== 'none' || !areEmpty) return null;
  const [what, command] =
    other === OUTSIDE
      ? ['an external cluster', `adopt ${environment} --snapshot FILE`]
      : [other, `failover ${other} --to ${environment}`];
  return {
    code: 'QRT-STANDBY',
    message: `${environment} waits for ${what}: its machines are ready and empty`,
    fix: `Nothing to do until you need it: \`npx quorate ${command}\`.`,
  };
}

/** A voter that has stopped or does not answer may still have its data (law 9). */
function loss(
  spec: ClusterSpec,
  { cluster, custody, opState, nodes: observed }: Observed,
  nodes: Nodes,
): Problem | null {
  if (cluster !== null || !('clusterId' in custody)) return null;
  const { environment } = spec;
  const exists = ({ id }: Nodes[number]) => observed.some((node) => node.id === id && node.machine !== 'gone');
  const holders = nodes.filter((node) => exists(node) && node.state !== 'uninitialized');
  if (holders.length === 0) {
    const restore = `\`npx quorate restore ${environment} --snapshot latest\``;
    const hasMachines = membersOf(spec).every(({ machine_id }) =>
      nodes.filter(exists).some(({ id }) => id === machine_id),
    );
    return {
      code: 'QRT-TOTAL-LOSS',
      message: 'no machine has the data of the cluster: it has to be restored from a snapshot',
      fix: hasMachines ? `Run ${restore}.` : `Run \`${deployCommand(environment)}\` for new machines, then ${restore}.`,
    };
  }
  const voters = opState.lastServers.filter(({ voter }) => voter).length;
  const unusable = observed.filter((node) => node.report?.hasData && !hasUsableData(node)).map(({ id }) => id);
  const left = holders.filter(({ id, voter }) => voter && !unusable.includes(id));
  if (left.length === 0 || left.length >= quorumOf(voters)) return null;
  const problem = quorumLost(environment, left.length, voters);
  if (left.every(({ state }) => state !== 'down')) return problem;
  return { ...problem, fix: `Start the machines that are left: \`${deployCommand(environment)}\`. ${problem.fix}` };
}

/** Too few voters are left to elect a leader, and the others have lost their machine or their data. */
export function quorumLost(environment: string, left: number, voters: number) {
  return {
    code: 'QRT-QUORUM-LOST',
    message: `the quorum is lost: ${left} of ${voters} voters left, ${quorumOf(voters)} needed`,
    fix: `Run \`npx quorate recover quorum ${environment}\`.`,
  } as const;
}

/** Nobody can connect to such an engine, not even its own agent, so it looks as if it hung. */
function expired({ environment }: ClusterSpec, { cluster, nodes }: Observed): Problem | null {
  const ids = nodes.filter(({ report }) => report?.certificateExpired).map(({ id }) => id);
  if (cluster !== null || ids.length === 0) return null;
  return {
    code: 'QRT-CERTIFICATE-EXPIRES',
    message: `clients cannot connect to ${list(ids)}: the certificate has expired`,
    fix: `Run \`npx quorate certs renew ${environment}\`.`,
  };
}

/** Members that wait for the key of their peer seal: all do after a power cut of everything. */
function keyless({ environment }: ClusterSpec, { peerSeal, nodes }: Observed): Problem | null {
  const ids = nodes.filter(({ id, report }) => peerSeal?.members.includes(id) && report?.keyRevision === null);
  if (ids.length === 0) return null;
  const { code, message, fix } = peerKeysNeeded(environment, list(ids.map(({ id }) => id)));
  return { code, message, fix: fix };
}

function rolledBack(spec: ClusterSpec, { opState: { rollback } }: Observed, nodes: Nodes): Problem | null {
  const leader = nodes.find(({ state }) => state === 'active');
  if (!leader || !membersOf(spec).some(({ machine_id }) => rollback?.nodes.includes(machine_id))) return null;
  return {
    code: 'QRT-ROLLED-BACK',
    message: 'the last deploy was rolled back, and the old nodes serve',
    fix: `Put the old image (version ${leader.version}) back in the stack, then run \`${deployCommand(spec.environment)}\`.`,
  };
}

function sealed(spec: ClusterSpec, observed: Observed, nodes: Nodes): Problem | null {
  const ids = nodes.filter(({ state }) => state === 'sealed').map(({ id }) => id);
  // The stack already has the new seal, but a node that migrates to it still takes the shares.
  const isMigrating = observed.nodes.some(({ id, report }) => ids.includes(id) && report?.migration === true);
  if (ids.length === 0 || !(needsPeople(spec) || (isMigrating && spec.custody.type !== 'lab'))) return null;
  const { code, message, fix } = sharesNeeded(desiredOf(spec), observed, ids);
  return { code, message, fix: fix };
}

/** Problems that each of these causes brings with it. */
const SYMPTOMS = new Set([
  'QRT-NO-LEADER',
  'QRT-LEADER-UNKNOWN',
  'QRT-NOT-JOINED',
  'QRT-NOT-A-VOTER',
  'QRT-REMOVED',
  'QRT-DOWN',
  'QRT-SEALED',
  'QRT-TOLERANCE',
  'QRT-GHOST-VOTER',
  'QRT-FAILING-OPEN',
]);
/** With these causes, the nodes that are left look as if a firewall had cut them off, and none can join again. */
const LOOKS_CUT_OFF = ['QRT-QUORUM-LOST', 'QRT-PLACE-LOST', 'QRT-CERTIFICATE-EXPIRES'];
const OF_SURVIVORS = new Set(['QRT-UNREACHABLE', 'QRT-CUT-OFF', 'QRT-DATA-DAMAGED']);

/** Puts the cause first. Its symptoms stay for scripts that know their codes, and get its fix. */
export function withCause(cause: Problem | null, problems: readonly Problem[]): Problem[] {
  if (cause === null) return [...problems];
  const follows = (code: string) =>
    SYMPTOMS.has(code) || (LOOKS_CUT_OFF.includes(cause.code) && OF_SURVIVORS.has(code));
  const explained = (problem: Problem) => ({
    ...problem,
    fix: cause.fix,
    // The old installation may well serve.
    ...(cause.code === 'QRT-JOINING' && problem.code === 'QRT-NO-LEADER' && { message: 'no node is active' }),
  });
  return [cause, ...problems.map((problem) => (follows(problem.code) ? explained(problem) : problem))];
}
