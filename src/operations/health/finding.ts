// What a check reports. Views decide by these fields, and never by the wording.
import * as z from 'zod';

/** What a problem is about. The service stores it. */
export const subject = z.object({
  kind: z.enum(['cluster', 'node', 'server', 'backup', 'holder', 'workstation']),
  /** Ids of nodes, addresses of servers, or names of holders. Empty for no particular one. */
  ids: z.array(z.string()),
});
export type Subject = z.infer<typeof subject>;

export const CLUSTER: Subject = { kind: 'cluster', ids: [] };
export const BACKUP: Subject = { kind: 'backup', ids: [] };
export const WORKSTATION: Subject = { kind: 'workstation', ids: [] };
export const node = (...ids: string[]): Subject => ({ kind: 'node', ids });
export const server = (...ids: string[]): Subject => ({ kind: 'server', ids });
export const holder = (...ids: string[]): Subject => ({ kind: 'holder', ids });

/**
 * From the worst down.
 *
 * - `critical`: clients are not served.
 * - `error`: the cluster is not healthy, or a deploy from this workstation would fail.
 * - `warning`: a person has to act, although everything works. The service posts it.
 * - `notice`: worth knowing. The service does not post it.
 */
export const SEVERITIES = ['critical', 'error', 'warning', 'notice'] as const;
export type Severity = (typeof SEVERITIES)[number];

interface Labeled {
  /** The title of its line in `doctor`. @default the name of the check */
  readonly label?: string;
}

export interface Problem extends Labeled {
  readonly severity: Severity;
  readonly subject: Subject;
  /** From the reference of errors. The service posts each code once. @default the name of the check */
  readonly code?: string;
  /** The cause, for people. */
  readonly message: string;
  readonly fix: string;
  /**
   * The codes of its symptoms, which follow it and get its fix. The problem of a node explains none of another node.
   * With `all`, no other fix is safe while it lasts.
   */
  readonly explains?: readonly string[] | 'all';
  /** The codes of problems whose symptom it is. With `any`, it is left out if an earlier check has found an error. */
  readonly explainedBy?: readonly string[] | 'any';
  /** The codes of errors that are misreadings while it lasts. They are left out. */
  readonly disproves?: readonly string[] | 'all';
  /** Whether its fix discards data. Only `status` prints such a fix, because it also checks the store. */
  readonly isDestructive?: boolean;
  /** Whether every operation causes it, so that the service does not post it during one. */
  readonly isNormalInOperations?: boolean;
}

interface Ok extends Labeled {
  readonly severity: 'ok';
  /** What `doctor` prints. @default no line */
  readonly message?: string | undefined;
}

interface Unknown extends Labeled {
  readonly severity: 'unknown';
  readonly message: string;
  /** Set once it has been unknown for too long, which makes it a problem. */
  readonly fix?: string | undefined;
}

/** One result of a check. Only a fresh observation makes it `ok`. */
export type Finding = Ok | Unknown | Problem;

export function ok(message?: string): Finding {
  return { severity: 'ok', message };
}

/** @param fix makes it a problem. @default it may still become known by itself */
export function unknown(message: string, fix?: string): Finding {
  return { severity: 'unknown', message, fix };
}

/** The findings of an observation that was made, and has shown these problems. */
export function okUnless(problems: readonly Problem[]): readonly Finding[] {
  return problems.length === 0 ? [ok()] : problems;
}

export function isProblem(finding: Finding): finding is Problem {
  return finding.severity !== 'ok' && finding.severity !== 'unknown';
}

/** Whether it makes the cluster unhealthy. */
export function isError({ severity }: Pick<Finding, 'severity'>): boolean {
  return severity === 'critical' || severity === 'error';
}
