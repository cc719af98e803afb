// The view of the checks that `quorate status` prints.
import { knownReleaseData } from '../../engine/index.js';
import { type Environment, lastRefusal } from '../../environment/index.js';
import { type StatusReport, safetyOf, supportGap } from '../../schema/index.js';
import type { Recovery } from '../backup/recovery.js';
import { lastDrill } from '../drills/restore-record.js';
import type { CheckResult } from '../health/check.js';
import { engineRelease } from '../health/checks/engine-release.js';
import { recovery } from '../health/checks/recovery.js';
import { problemsOf, type ReportedProblem } from '../health/explain.js';
import { isError } from '../health/finding.js';
import { type LastCheck, readLastCheck } from '../health/last-check.js';
import { checkEnvironment } from '../health/run.js';

/** These have fields and lines of their own, instead of notes. */
const WITHOUT_NOTES = [recovery.name, engineRelease.name];

interface CheckState {
  readonly name: string;
  readonly state: 'good' | 'bad' | 'unknown';
  /** Left out if it is good. */
  readonly reason?: string | undefined;
}

type Details = Pick<ReportedProblem, 'check' | 'severity' | 'subject' | 'explained_by'>;

/** What `quorate status --json` prints. */
export interface Status extends StatusReport {
  /** Causes come before their symptoms. */
  readonly problems: (StatusReport['problems'][number] & Partial<Details>)[];
  /** The state of each check. One that stays unknown becomes a problem. */
  readonly checks?: readonly CheckState[];
  /** Worth knowing, without a bearing on `healthy`. */
  readonly notes?: readonly string[];
  /** Advice, without a bearing on `healthy`. Null without a cluster, or if it cannot be read: `doctor` reports why. */
  readonly recovery?: Recovery | null;
  /** The last check that a service has recorded; null for none. */
  readonly service?: LastCheck | null;
}

/** The report of `quorate status`; undefined before the first deploy. Changes nothing. */
export async function readStatus(
  environment: Environment,
  progress?: (line: string) => void,
): Promise<Status | undefined> {
  const checked = await checkEnvironment(environment, { progress });
  if (!checked) return undefined;
  const { details, store, results } = checked;
  const { report, spec, now } = details;
  const [drill, snapshots, last_refusal, service, releases] = await Promise.all([
    lastDrill(environment.store),
    environment.snapshots.list(),
    lastRefusal(environment),
    readLastCheck(environment.store).catch(() => null),
    knownReleaseData(process.env, now),
  ]);
  const escrow = snapshots.find(({ kind, cluster_id }) => kind === 'escrow' && cluster_id === report.cluster_id);
  const engine = report.engine ?? spec.engine;
  return {
    ...report,
    ...healthOf(results),
    engine_support: supportGap(engine, releases),
    engine_safety: safetyOf(engine, releases, now),
    restore_drill: drill && { when: drill.when, snapshot: drill.snapshot },
    escrow: escrow ? { when: escrow.taken, snapshot: escrow.id } : null,
    recovery: store.recovery instanceof Error ? null : store.recovery,
    service,
    last_refusal,
  };
}

/** The fields of the report that the checks decide. */
export function healthOf(results: readonly CheckResult[]) {
  const all = problemsOf(results);
  const errors = all.filter(isError);
  const advice = all.filter((problem) => !isError(problem) && !WITHOUT_NOTES.includes(problem.check));
  return {
    healthy: errors.length === 0,
    problems: errors.map(({ label, isDestructive, isNormalInOperations, ...shown }) => shown),
    checks: results.map(stateOf),
    notes: advice.map(noteOf),
  };
}

/** The worst of its findings. Advice leaves a check good. */
function stateOf({ name, findings }: CheckResult): CheckState {
  const error = findings.find(isError);
  if (error) return { name, state: 'bad', reason: error.message };
  const open = findings.find(({ severity }) => severity === 'unknown');
  return open ? { name, state: 'unknown', reason: open.message } : { name, state: 'good' };
}

function noteOf({ check, code, message, fix }: ReportedProblem): string {
  return code === check ? `${message}. ${fix}` : `${code}: ${message}. ${fix}`;
}
