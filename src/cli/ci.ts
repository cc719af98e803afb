import type { CommandIO } from '../lib/index.js';

/**
 * Variables by which CI systems show themselves. Jenkins sets no `CI` in older versions, Azure Pipelines none at all.
 */
const CI_VARIABLES = ['CI', 'TF_BUILD', 'JENKINS_URL', 'CODEBUILD_BUILD_ID', 'TEAMCITY_VERSION'];

export function isCi({ env }: Pick<CommandIO, 'env'>): boolean {
  return CI_VARIABLES.some((variable) => !/^(|0|false)$/i.test(env[variable] ?? ''));
}
