// The service's view of the checks: sorts their problems into topics, by severity and subject. Pure.
import { type ClusterSummary, takesPart } from '../../cluster/index.js';
import { ipOf, type Problem, QuorateError, reasonOf } from '../../schema/index.js';
import { REBOOT_PENDING } from '../health/checks/systems.js';
import type { ReportedProblem } from '../health/explain.js';
import { CLUSTER, isError, type Subject } from '../health/finding.js';
import { type OpenProblem, type TimedProblem, type Topic, topicOf } from './events.js';

const DAY_MS = 86_400_000;

export const CHECK_FAILED = 'QRT-CHECK-FAILED';

/** What the checks have found in one observation. */
export interface Health {
  readonly report: ClusterSummary;
  readonly problems: readonly ReportedProblem[];
  /** Whether a check has failed, so that no problem is known to have ended. @default false */
  readonly isPartial?: boolean;
}

/** One quick observation of the cluster, and of who works on it. */
export interface ClusterState extends Health {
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
export function outageTopic({ report, problems, unanswered }: ClusterState, at: number, graceMs: number): Topic {
  const isLed = report.leader !== null && unanswered === null;
  const causes = problems.filter((one) => (isLed ? one.severity === 'critical' : isError(one)));
  if (isLed && causes.length === 0) return topicOf('outage', at, []);
  const found = causes.map((one) => timed(one, graceMs));
  if (unanswered !== null || causes.length === 0)
    found.push(ownProblem({ code: CHECK_FAILED, message: unanswered ?? 'no leader was seen', fix: '' }, graceMs));
  const next = `\`quorate status ${report.environment}\` shows the next step.`;
  const isUnsafe = causes.some(({ isDestructive }) => isDestructive);
  const isUnknown = unanswered !== null || causes.some(({ code }) => code === 'QRT-LEADER-UNKNOWN');
  return {
    name: 'outage',
    at,
    verdict: isUnknown ? 'unknown' : 'bad',
    problems: found.map((one) => ({
      ...one,
      severity: 'critical',
      fix: isUnsafe ? next : `${one.fix} ${next}`.trim(),
    })),
  };
}

/** The cluster could not be observed at all, for example because its store is down. */
export function unobservedTopic(environment: string, at: number, error: unknown, graceMs: number): Topic {
  const message = `the service cannot see the cluster, which may be down: ${problemOf(CHECK_FAILED, error).message}`;
  const problem = ownProblem({ code: CHECK_FAILED, message, fix: `Run \`quorate status ${environment}\`.` }, graceMs);
  return { name: 'outage', at, verdict: 'unknown', problems: [{ ...problem, severity: 'critical' }] };
}

/** Whether every node takes part. While an operation adds and removes nodes, only a voter that fails is news. */
export function nodesTopic(state: ClusterState, at: number, graceMs: number): Topic {
  const { report, problems, voters, isChanging, expectedAway } = state;
  const isExpected =
    (isChanging || expectedAway.length > 0) && voters.every((id) => serves(id, report) || expectedAway.includes(id));
  const ofAbsent = problems.filter((one) => isError(one) && isAbsent(one.subject, report));
  return topicOf(
    'nodes',
    at,
    ofAbsent.map((one) => timed(one, isExpected ? null : graceMs)),
  );
}

/** All other errors. Symptoms stay quiet. */
export function statusTopic(
  health: Health,
  { isChanging, open }: { readonly isChanging: boolean; readonly open: readonly OpenProblem[] },
  at: number,
  graceMs: number,
): Topic {
  const isQuiet = (one: ReportedProblem) => one.explained_by !== undefined || (isChanging && one.isNormalInOperations);
  const errors = health.problems.filter((one) => isError(one) && !isAbsent(one.subject, health.report));
  const found = errors.map((one) => timed(one, isQuiet(one) ? null : graceMs));
  return topicOf('status', at, [...found, ...unobserved('status', open, health)]);
}

/** What a person has to do although the cluster is healthy. @param reboots whether the service reboots servers */
export function adviceTopic(
  health: Health,
  { reboots, open }: { readonly reboots: boolean; readonly open: readonly OpenProblem[] },
  at: number,
  graceMs: number,
): Topic {
  const warnings = health.problems.filter(({ severity }) => severity === 'warning');
  const found = warnings.map((one) => timed(one, reboots && one.code === REBOOT_PENDING ? 3 * DAY_MS : graceMs));
  return topicOf('advice', at, [...found, ...unobserved('advice', open, health)]);
}

/** A topic that could not be observed. */
export function failedTopic(name: string, at: number, error: unknown, graceMs: number): Topic {
  return { name, at, verdict: 'unknown', problems: [ownProblem(problemOf(CHECK_FAILED, error), graceMs)] };
}

/** The same topic, while another one explains these of its problems. */
export function explained(topic: Topic, isExplained: (problem: TimedProblem) => boolean = () => true): Topic {
  return { ...topic, problems: topic.problems.map((one) => (isExplained(one) ? { ...one, graceMs: null } : one)) };
}

/** A failure of the service's own work. */
export function ownProblem({ code, message, fix }: Problem, graceMs: number): TimedProblem {
  return { code, severity: 'error', subjects: [CLUSTER], message, fix, graceMs };
}

export function problemOf(code: string, error: unknown): Problem {
  if (error instanceof QuorateError) return { code, message: `${error.code}: ${error.message}`, fix: error.fix };
  return { code, message: reasonOf(error), fix: "Read the service's log." };
}

function timed({ code, severity, subject, message, fix }: ReportedProblem, graceMs: number | null): TimedProblem {
  return { code, severity, subjects: [subject], message, fix, graceMs };
}

/** A problem has not ended only because its node cannot be asked, or its check fails. */
function unobserved(topic: string, open: readonly OpenProblem[], { report, isPartial }: Health): TimedProblem[] {
  const announced = open.filter((one) => one.check === topic && one.announced);
  const hidden = announced.filter(({ subjects }) => isPartial || subjects.some((one) => isHidden(one, report)));
  return hidden.map((one) => ({ ...one, graceMs: null }));
}

/** A node that was replaced is absent for good, and its problems have ended. */
function isHidden(subject: Subject, report: ClusterSummary): boolean {
  if (subject.kind !== 'node' || subject.ids.length === 0) return isAbsent(subject, report);
  return report.nodes.some((node) => subject.ids.includes(node.id) && !takesPart(node));
}

/** Whether it is a node that does not take part, or a server without one that does. */
function isAbsent({ kind, ids }: Subject, report: ClusterSummary): boolean {
  if (kind === 'server') return ids.some((id) => isServerAbsent(id, report));
  if (kind !== 'node') return false;
  return ids.length === 0 ? !report.nodes.every(takesPart) : !ids.every((id) => serves(id, report));
}

function serves(id: string, { nodes }: ClusterSummary): boolean {
  return nodes.some((node) => node.id === id && takesPart(node));
}

/** @param server its address in the stack, its IP address, or the id of a node that has a machine to itself */
function isServerAbsent(server: string, { nodes }: ClusterSummary): boolean {
  const there = nodes.filter(({ id, host, address }) => [id, host, ipOf(address)].includes(server));
  return there.length > 0 && !there.some(takesPart);
}
