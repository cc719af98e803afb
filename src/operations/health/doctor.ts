// The view of `quorate doctor`: the checks of the project, then all that `status` runs.
import { readSpec } from '../../cluster/index.js';
import { assertOwnStore, type Environment } from '../../environment/index.js';
import { counted } from '../../lib/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import type { Recovery } from '../backup/recovery.js';
import type { CheckResult, StoreObservation } from './check.js';
import { problemsOf, type ReportedProblem } from './explain.js';
import { type Finding, isError } from './finding.js';
import { observeStore } from './observe.js';
import { observeProject, type ProjectRequest } from './project.js';
import { checkEnvironment, runChecks } from './run.js';

export interface DoctorLine {
  readonly check: string;
  /** `fail` means that a deploy would fail. A problem of the cluster is `warn`, because a deploy is often its fix. */
  readonly result: 'ok' | 'warn' | 'fail';
  readonly code?: string | undefined;
  readonly message: string;
  /** Null when nothing has to be done, or another line has the fix. */
  readonly fix: string | null;
}

/** What `quorate doctor --json` prints. */
export interface DoctorReport {
  /** Whether no check fails. */
  readonly ready: boolean;
  /** As in `status`. Left out if no cluster was observed. */
  readonly healthy?: boolean;
  readonly checks: readonly DoctorLine[];
  readonly recovery?: Recovery | undefined;
}

export async function readDoctorReport(request: ProjectRequest, environment?: Environment): Promise<DoctorReport> {
  // These run first, because they refresh the release data.
  const results = await runChecks({ project: await observeProject(request) });
  const ofProject = results.flatMap(({ name, findings }) => findings.flatMap((finding) => lineOf(name, finding)));
  const { checks = [], ...fields } = (environment && (await examineDeployed(environment))) ?? {};
  // The checks of the project also find a wrong or outdated store, and an unsafe engine.
  const others = checks.filter(({ code }) => code === undefined || ofProject.every((line) => line.code !== code));
  const ready = ofProject.every(({ result }) => result !== 'fail');
  return { ready, checks: [...ofProject, ...others], ...fields };
}

/** Undefined before the first deploy. */
async function examineDeployed(environment: Environment): Promise<Omit<DoctorReport, 'ready'> | undefined> {
  try {
    const checked = await checkEnvironment(environment, { urls: 'all' });
    if (!checked) return undefined;
    const { length } = problemsOf(checked.results).filter(isError);
    const summary: DoctorLine =
      length === 0
        ? { check: 'health', result: 'ok', message: `${environment.name} is healthy`, fix: null }
        : { check: 'health', result: 'warn', message: `the cluster has ${counted(length, 'problem')}`, fix: null };
    return { healthy: length === 0, ...viewOf(checked.results, checked.store, summary) };
  } catch (error) {
    const known = error instanceof QuorateError ? error : undefined;
    const message = `could not be checked: ${reasonOf(error)}`;
    const fix = known?.fix ?? 'Correct that, and try again.';
    // What could be recovered matters most when the platform does not answer.
    const store = await observeOnlyStore(environment).catch(() => undefined);
    const results = await runChecks(store ? { store } : {});
    return viewOf(results, store, { check: 'health', result: 'warn', code: known?.code, message, fix });
  }
}

async function observeOnlyStore(environment: Environment): Promise<StoreObservation | undefined> {
  await assertOwnStore(environment);
  const spec = await readSpec(environment.store);
  return spec && (await observeStore(environment, spec));
}

function viewOf(results: readonly CheckResult[], store: StoreObservation | undefined, summary: DoctorLine) {
  const passed = results.flatMap(({ name, findings }) =>
    findings.flatMap((finding) => (finding.severity === 'ok' ? lineOf(name, finding) : [])),
  );
  const recovery = store?.recovery instanceof Error ? undefined : (store?.recovery ?? undefined);
  return { checks: [...passed, summary, ...problemsOf(results).map(warningOf)], recovery };
}

function lineOf(name: string, finding: Finding): DoctorLine[] {
  const { label: check = name, message } = finding;
  if (message === undefined) return [];
  if (finding.severity === 'ok') return [{ check, result: 'ok', message, fix: null }];
  if (finding.severity === 'unknown') return [{ check, result: 'fail', message, fix: finding.fix ?? null }];
  return [{ check, result: isError(finding) ? 'fail' : 'warn', code: finding.code, message, fix: finding.fix }];
}

function warningOf({ check, label = check, code, message, fix, explained_by }: ReportedProblem): DoctorLine {
  const hasOwnFix = explained_by === undefined && fix !== '';
  return {
    check: label,
    result: 'warn',
    code: code === check ? undefined : code,
    message,
    fix: hasOwnFix ? fix : null,
  };
}
