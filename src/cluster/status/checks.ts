import type { AgentCheck, Observations, Problem } from '../../schema/index.js';
import type { NodeObservation } from '../observe/nodes.js';
import type { Observation } from '../observe/observe.js';

/** What one check has found. Only a fresh observation makes it good. */
export type Finding =
  | { readonly state: 'good' }
  | { readonly state: 'bad'; readonly problem: Problem }
  | {
      readonly state: 'unknown';
      readonly reason: string;
      /** Set once it has been unknown for too long, which makes it a problem. */
      readonly fix?: string | undefined;
    };

export const GOOD: Finding = { state: 'good' };
export const bad = (problem: Problem): Finding => ({ state: 'bad', problem });
/** @param fix makes it a problem. @default it may still become known by itself */
export const unknown = (reason: string, fix?: string): Finding => ({ state: 'unknown', reason, fix });

/** The findings of an observation that was made, and has shown these problems. */
export function observedWith(problems: readonly Problem[]): Finding[] {
  return problems.length === 0 ? [GOOD] : problems.map(bad);
}

/** A check as `quorate status --json` prints it. */
export interface Check {
  readonly name: string;
  readonly state: Finding['state'];
  /** Left out if it is good. */
  readonly reason?: string;
}

/** The worst of the findings. Without any, the check is unknown. */
export function checkOf(name: string, findings: readonly Finding[]): Check {
  for (const one of findings) if (one.state === 'bad') return { name, state: 'bad', reason: one.problem.message };
  for (const one of findings) if (one.state === 'unknown') return { name, state: 'unknown', reason: one.reason };
  return findings.length > 0 ? { name, state: 'good' } : { name, state: 'unknown', reason: 'nothing was observed' };
}

export const UNCHECKED = 'QRT-UNCHECKED';

export function badProblems(findings: readonly Finding[]): Problem[] {
  return findings.flatMap((one) => (one.state === 'bad' ? one.problem : []));
}

export function overdueProblems(findings: readonly Finding[]): Problem[] {
  return findings.flatMap((one) =>
    one.state === 'unknown' && one.fix !== undefined ? { code: UNCHECKED, message: one.reason, fix: one.fix } : [],
  );
}

/** Judges each node by what its agent has observed. A node that reports nothing is unknown. */
export function onEachNode(
  { nodes }: Pick<Observation, 'nodes'>,
  judge: (observed: Observations, node: NodeObservation) => Finding | readonly Finding[],
): Finding[] {
  return nodes.flatMap((node) => {
    const { machine, status } = node;
    if (status?.observations) return judge(status.observations, node);
    return unknown(status ? `the agent of ${machine.id} is of an earlier version` : `${machine.id} does not answer`);
  });
}

const SUBJECTS: Readonly<Record<AgentCheck, string>> = {
  replication: 'whether it replicates',
  audit: 'its audit log',
  snapshots: 'whether a snapshot is due',
  background: 'for irrevocable leases and expired CRLs',
};

/** Whether each agent has a fresh result of one of its own checks. What it has found is reported separately. */
export function agentFindings(observation: Observation, check: AgentCheck, environment: string): Finding[] {
  return onEachNode(observation, (observed, { machine: { id }, status }) => {
    const missing = observed.unknown.find((one) => one.check === check);
    if (missing === undefined) return GOOD;
    if (!missing.overdue) return unknown(`${id} has not checked ${SUBJECTS[check]} in the last minute`);
    const cause = check === 'background' && status?.background?.unchecked ? `: ${status.background.unchecked}` : '';
    return unknown(
      `${id} has been unable to check ${SUBJECTS[check]} for ${Math.round(missing.for_ms / 60_000)} min${cause}`,
      `\`quorate logs ${environment} ${id}\` shows the attempts of its agent. Look for a rate limit, an overloaded engine or a slow disk.`,
    );
  });
}
