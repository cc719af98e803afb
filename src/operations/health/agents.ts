// What the agents report of their own nodes, for the checks that share it.
import { faultProblem, membersOf, type Observation } from '../../cluster/index.js';
import { type AgentCheck, deployCommand, type FaultKind, type Observations } from '../../schema/index.js';
import type { ClusterObservation } from './check.js';
import { type Finding, isProblem, node, ok, type Problem, unknown } from './finding.js';

export type ObservedNode = Observation['nodes'][number];

/** Judges each node by what its agent has observed. A node that reports nothing is unknown. */
export function onEachNode(
  { nodes }: Observation,
  judge: (observed: Observations, node: ObservedNode) => Finding | readonly Finding[],
): Finding[] {
  return nodes.flatMap((one) => {
    const { machine, status } = one;
    if (!status) return unknown(`${machine.id} does not answer`);
    return status.observations ? judge(status.observations, one) : unknown(`${machine.id} reports no observations`);
  });
}

const TASKS: Readonly<Record<AgentCheck, string>> = {
  replication: 'whether it replicates',
  audit: 'its audit log',
  snapshots: 'whether a snapshot is due',
  background: 'for irrevocable leases and expired CRLs',
};

/** Whether each agent has a fresh result of one of its own checks. What it has found is reported separately. */
export function agentFindings({ observation, spec }: ClusterObservation, check: AgentCheck): Finding[] {
  return onEachNode(observation, (observed, { machine: { id }, status }) => {
    const missing = observed.unknown.find((one) => one.check === check);
    if (missing === undefined) return ok();
    if (!missing.overdue) return unknown(`${id} has not checked ${TASKS[check]} in the last minute`);
    const cause = check === 'background' && status?.background?.unchecked ? `: ${status.background.unchecked}` : '';
    return unknown(
      `${id} has been unable to check ${TASKS[check]} for ${Math.round(missing.for_ms / 60_000)} min${cause}`,
      `\`quorate logs ${spec.environment} ${id}\` shows the attempts of its agent. Look for a rate limit, an overloaded engine or a slow disk.`,
    );
  });
}

/** The check that reports each kind of fault. */
const CHECK_OF_FAULT = {
  port: 'replication',
  'port-taken': 'replication',
  log: 'replication',
  leader: 'replication',
  data: 'nodes',
  disk: 'nodes',
  unwritable: 'nodes',
  connections: 'nodes',
  clock: 'clocks',
  unreached: 'replication',
  audit: 'audit',
  unrecorded: 'audit',
} as const satisfies Record<FaultKind, string>;

/** What follows from a sick server. */
export const SERVER_SYMPTOMS = [
  'QRT-AUDIT-LOG',
  'QRT-AUDIT-UNSHIPPED',
  'QRT-CLIENT-PORT',
  'QRT-CUT-OFF',
  'QRT-DOWN',
  'QRT-ELECTIONS',
  'QRT-LEADER-UNKNOWN',
  'QRT-NODE-DISK',
  'QRT-PATH-BLOCKED',
  'QRT-RESTARTS',
  'QRT-SEALED',
  'QRT-TOLERANCE',
  'QRT-UNREACHABLE',
];
const OF_SERVER: readonly FaultKind[] = ['disk', 'unwritable', 'connections', 'clock'];

/** The faults that the agents have found, of those kinds that this check reports. */
export function faultsFor(observed: ClusterObservation, check: (typeof CHECK_OF_FAULT)[FaultKind]): Problem[] {
  const { observation, spec } = observed;
  const servers = observation.observed.cluster?.membership?.servers;
  const problems = observation.nodes.flatMap(({ machine, status }) => {
    const faults = (status?.faults ?? []).filter(({ kind }) => CHECK_OF_FAULT[kind] === check);
    return faults.flatMap((fault) => {
      // A log that is full on purpose has a problem of its own.
      if (fault.kind === 'audit' && status?.audit?.refusing) return [];
      // A removed node of OpenBao continues as a standby, and its agent sees only that no log arrives.
      const isRemoved = fault.kind === 'log' && servers?.every(({ id }) => id !== machine.id);
      const hasLeader = observed.report.leader !== null;
      const found = faultProblem(fault, machine, spec.environment, hasLeader);
      const problem = nodeProblem(observed, machine.id, isRemoved ? removed(machine.id, spec.environment) : found);
      return OF_SERVER.includes(fault.kind) ? { ...problem, explains: SERVER_SYMPTOMS } : problem;
    });
  });
  return withLostLeader(problems, observed);
}

/** Causes that strike too many voters for a quorum also explain why there is no leader. */
export function withLostLeader<T extends Finding>(findings: readonly T[], { report }: ClusterObservation): T[] {
  const isCause = (finding: Finding): finding is Problem => isProblem(finding) && finding.explains !== undefined;
  const struck = findings.flatMap((one) => (isCause(one) && one.subject.kind === 'node' ? one.subject.ids[0] : []));
  const spared = report.nodes.filter(({ id, voter }) => voter && !struck.includes(id));
  if (report.leader !== null || spared.length >= report.quorum) return [...findings];
  return findings.map((one) =>
    isCause(one) ? { ...one, severity: 'critical', explains: [...(one.explains ?? []), 'QRT-NO-LEADER'] } : one,
  );
}

export type Text = Required<Pick<Problem, 'code' | 'message' | 'fix'>>;

/** Terraform destroys a surplus machine only if its state has it, which cannot be seen from here. */
export function nodeProblem({ spec, report }: ClusterObservation, id: string, { code, message, fix }: Text): Problem {
  const problem: Problem = { code, severity: 'error', subject: node(id), message, fix };
  const isDeclared = membersOf(spec).some(({ machine_id }) => machine_id === id);
  if (isDeclared || report.nodes.some((one) => one.id === id && one.voter)) return problem;
  const removal = `If the deploy succeeds and ${id} remains, Terraform's state does not have it: \`${deployCommand(spec.environment)} --rebuild-state\` removes it.`;
  return { ...problem, fix: `${fix} ${removal}` };
}

/** A node that runs although it is no longer a member. */
export function removed(id: string, environment: string): Text {
  const fix = `Run \`${deployCommand(environment)}\`.`;
  return { code: 'QRT-REMOVED', message: `${id} was removed from the cluster and still runs`, fix };
}

/** Whether neither the node nor its host answers. No deploy brings it back. */
export function hasSilentHost({ machine: { host, state, refusal }, status }: ObservedNode): boolean {
  return host !== undefined && status === null && (state === 'unknown' || refusal !== undefined);
}
