import { assertOwnStore, type Environment } from '../../environment/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import type { AnyCheck, Check, CheckResult, Observations } from './check.js';
import { unknown } from './finding.js';
import { CHECKS } from './list.js';
import { type DetailOptions, observeDetails, observeStore } from './observe.js';

/** Observes a deployed environment in full, and runs its checks. Undefined before the first deploy. */
export async function checkEnvironment(environment: Environment, options?: DetailOptions) {
  await assertOwnStore(environment);
  const details = await observeDetails(environment, options);
  if (!details) return undefined;
  const store = await observeStore(environment, details.spec, details.report);
  return { details, store, results: await runChecks({ cluster: details, details, store }) };
}

/** Runs, in parallel, every check whose observation was made. The results are in the order of the list. */
export async function runChecks(
  observed: Partial<Observations>,
  checks: readonly AnyCheck[] = CHECKS,
): Promise<CheckResult[]> {
  const results = await Promise.all(checks.map((check) => resultOf(check as Check<keyof Observations>, observed)));
  return results.filter(({ findings }) => findings.length > 0);
}

async function resultOf(check: Check<keyof Observations>, all: Partial<Observations>): Promise<CheckResult> {
  const { name } = check;
  const observed = all[check.observes];
  try {
    return { name, findings: observed === undefined ? [] : await check.run(observed) };
  } catch (error) {
    const finding =
      error instanceof QuorateError
        ? unknown(error.message, error.fix)
        : unknown(`${name} could not be checked: ${reasonOf(error)}`, 'Correct that, and try again.');
    return { name, findings: [finding], hasFailed: true };
  }
}
