// Turns status reports into the service's checks. Pure.
import { commandForGap, type Problem, QuorateError, reasonOf, type StatusReport } from '../../schema/index.js';
import { isServing } from '../heal/verify.js';
import type { Status } from '../status/status.js';
import { systemAdvice } from '../status/system-advice.js';
import { type Check, checkOf, type Finding, findingsOf, type OpenProblem } from './events.js';

const DAY_MS = 86_400_000;

export const CHECK_FAILED = 'QRT-CHECK-FAILED';

/** With these, clients are not served although there is a leader. */
const OF_THE_ENDPOINT = ['QRT-BALANCER-DOWN', 'QRT-FAILING-OPEN', 'QRT-VIRTUAL-IP-FREE'];
/** Problems of the membership that name no listed node. */
const OF_THE_MEMBERSHIP = ['QRT-TOLERANCE', 'QRT-GHOST-VOTER'];
/** Their fixes discard data, and are wrong if the store is outdated. Only `quorate status` checks that. */
const OF_LOST_DATA = ['QRT-TOTAL-LOSS', 'QRT-QUORUM-LOST', 'QRT-PLACE-LOST'];

/** One quick observation of the cluster, and of who works on it. */
export interface ClusterState {
  readonly report: StatusReport;
  /** One problem for each node to which clients cannot connect. */
  readonly shutOut: readonly Problem[];
  /** Why the leader did not answer a request; null if it did, or if there is none. */
  readonly unanswered: string | null;
  /** Ids in the Raft configuration that have a vote. */
  readonly voters: readonly string[];
  /** Whether an operation is in progress. A pause is none. */
  readonly isChanging: boolean;
  /** Nodes that are being rebooted, or that the service is going to replace. */
  readonly expectedAway: readonly string[];
}

/** Whether the cluster serves. */
export function outageCheck({ report, shutOut, unanswered }: ClusterState, at: number, graceMs: number): Check {
  const { environment, leader, problems } = report;
  const ofEndpoint = problems.filter(({ code }) => OF_THE_ENDPOINT.includes(code));
  if (shutOut.length >= report.nodes.filter((node) => node.voter && isServing(node)).length)
    ofEndpoint.push(...shutOut);
  if (leader !== null && unanswered === null && ofEndpoint.length === 0) return checkOf('outage', at, []);
  const next = `\`quorate status ${environment}\` shows the next step.`;
  const causes = leader !== null && unanswered === null ? ofEndpoint : [...problems];
  if (unanswered !== null || causes.length === 0)
    causes.push({ code: CHECK_FAILED, message: unanswered ?? 'no leader was seen', fix: '' });
  const isUnsafe = causes.some(({ code }) => OF_LOST_DATA.includes(code));
  const findings = causes.map((one) => ({ ...one, fix: isUnsafe ? next : `${one.fix} ${next}`.trim(), graceMs }));
  const isUnknown = unanswered !== null || problems.some(({ code }) => code === 'QRT-LEADER-UNKNOWN');
  return { name: 'outage', at, verdict: isUnknown ? 'unknown' : 'bad', findings };
}

/** The cluster could not be observed at all, for example because its store is down. */
export function unobservedCheck(environment: string, at: number, error: unknown, graceMs: number): Check {
  const message = `the service cannot see the cluster, which may be down: ${problemOf(CHECK_FAILED, error).message}`;
  const finding = { code: CHECK_FAILED, message, fix: `Run \`quorate status ${environment}\`.`, graceMs };
  return { name: 'outage', at, verdict: 'unknown', findings: [finding] };
}

/** Whether every node takes part. While an operation adds and removes nodes, only a voter that fails is news. */
export function nodesCheck(state: ClusterState, at: number, graceMs: number): Check {
  const { report, voters, isChanging, expectedAway } = state;
  const serves = (id: string) => report.nodes.some((node) => node.id === id && isServing(node));
  const isExpected =
    (isChanging || expectedAway.length > 0) && voters.every((id) => serves(id) || expectedAway.includes(id));
  const problems = report.problems.filter((one) => isOfNodes(one, report));
  return checkOf('nodes', at, withGrace(problems, isExpected ? null : graceMs));
}

/** Everything else that `quorate status` reports. A problem of a node that cannot be asked now has not ended. */
export function statusCheck(
  status: StatusReport,
  { isChanging, open }: { readonly isChanging: boolean; readonly open: readonly OpenProblem[] },
  at: number,
  graceMs: number,
): Check {
  const findings = status.problems
    .filter((one) => !isOfNodes(one, status))
    .map((one) => ({ ...one, graceMs: isChanging && one.code === 'QRT-UNFINISHED' ? null : graceMs }));
  return checkOf('status', at, [...findings, ...unobserved('status', open, status)]);
}

/** What a person has to do although the cluster is healthy. @param reboots whether the service reboots servers */
export function adviceCheck(
  status: Status,
  { reboots, open }: { readonly reboots: boolean; readonly open: readonly OpenProblem[] },
  at: number,
  graceMs: number,
): Check {
  const { environment, nodes, engine, engine_support: gap } = status;
  const advice = systemAdvice(environment, nodes, at);
  if (gap && engine) {
    const fix = `Run \`${commandForGap(environment, engine, gap)}\`.`;
    advice.push({ code: 'QRT-ENGINE-UNSAFE', message: gap.reason, fix });
  }
  for (const { id, message, fix } of status.recovery?.risks ?? [])
    if (id === 'kit-outdated') advice.push({ code: 'QRT-KIT-OUTDATED', message, fix });
  const findings = advice.map((one) => ({
    ...one,
    graceMs: reboots && one.code === 'QRT-REBOOT-PENDING' ? 3 * DAY_MS : graceMs,
  }));
  return checkOf('advice', at, [...findings, ...unobserved('advice', open, status)]);
}

/** A check that could not be made. */
export function failedCheck(name: string, at: number, error: unknown, graceMs: number): Check {
  return { name, at, verdict: 'unknown', findings: [{ ...problemOf(CHECK_FAILED, error), graceMs }] };
}

/** The same check, while another problem explains these of its findings. */
export function explained(check: Check, isExplained: (finding: Finding) => boolean = () => true): Check {
  if (check.verdict === 'good') return check;
  return { ...check, findings: findingsOf(check).map((one) => (isExplained(one) ? { ...one, graceMs: null } : one)) };
}

export function problemOf(code: string, error: unknown): Problem {
  if (error instanceof QuorateError) return { code, message: `${error.code}: ${error.message}`, fix: error.fix };
  return { code, message: reasonOf(error), fix: "Read the service's log." };
}

function isOfNodes(problem: Problem, report: StatusReport): boolean {
  return OF_THE_MEMBERSHIP.includes(problem.code) || namesAbsentNode(problem, report);
}

/** Problems have no field for their node, but their messages name it, or its server. */
function namesAbsentNode({ message }: Problem, { nodes }: StatusReport): boolean {
  const words = message.split(/[\s,;()@]+|[:.](?:\s|$)/);
  const isHostAbsent = (host: string) => !nodes.some((node) => node.host === host && isServing(node));
  return nodes
    .filter((node) => !isServing(node))
    .some(({ id, host }) => message.includes(id) || (host !== undefined && words.includes(host) && isHostAbsent(host)));
}

function unobserved(name: string, open: readonly OpenProblem[], status: StatusReport): Finding[] {
  const hidden = open.filter((one) => one.check === name && one.announced && namesAbsentNode(one, status));
  return withGrace(hidden, null);
}

function withGrace(problems: readonly Problem[], graceMs: number | null): Finding[] {
  return problems.map(({ code, message, fix }) => ({ code, message, fix, graceMs }));
}
