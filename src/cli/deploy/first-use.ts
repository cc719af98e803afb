import type { Shell } from '../../lib/index.js';
import type { PlanOptions } from '../../terraform/stack-plan.js';
import { lockingReleases } from '../engine/lock.js';
import type { ReportOptions } from '../review-options.js';
import { reviewStack } from '../review-run.js';

/** Variables by which CI systems show themselves. Jenkins sets no `CI` in older versions, Azure Pipelines none at all. */
const CI_VARIABLES = ['CI', 'TF_BUILD', 'JENKINS_URL', 'CODEBUILD_BUILD_ID', 'TEAMCITY_VERSION'];

/**
 * Plans and reviews a deploy, and locks the releases that are used for the first time. Not in CI, where nobody would
 * review or commit the lock, and not for a destroy.
 */
export function reviewDeploy(
  name: string,
  options: ReportOptions,
  planning: PlanOptions & Pick<Shell, 'env'>,
): ReturnType<typeof reviewStack> {
  const review = () => reviewStack(name, options, planning);
  const isCi = CI_VARIABLES.some((variable) => !/^(|0|false)$/i.test(planning.env[variable] ?? ''));
  return isCi || planning.destroy ? review() : lockingReleases(planning, review);
}
