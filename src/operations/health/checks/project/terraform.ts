import { existsSync } from 'node:fs';
import * as z from 'zod';
import { MIRROR_FIX, obstructingFile } from '../../../../distribution/index.js';
import { openTofuInUse } from '../../../../engine/index.js';
import { tryParseJson } from '../../../../lib/index.js';
import { isBefore, isSupported, terraformToolOf } from '../../../../schema/index.js';
import { terraformFor } from '../../../../terraform/choose-binary.js';
import { OLDEST_TERRAFORM } from '../../../../terraform/run.js';
import type { Check } from '../../check.js';
import { type Finding, ok, WORKSTATION } from '../../finding.js';
import { outputOf } from '../../project.js';
import { failure, installSupported, unsupported, warning } from './problems.js';

const OLDEST = OLDEST_TERRAFORM.join('.');
const NAMES: Readonly<Record<string, string>> = { terraform: 'Terraform', tofu: 'OpenTofu' };
const INSTALL =
  'Install a current release of Terraform (https://developer.hashicorp.com/terraform/install), or OpenTofu ' +
  '(https://opentofu.org/docs/intro/install) and `export TERRAFORM_BINARY_NAME=tofu`.';

const versionOutput = z.object({ terraform_version: z.string() });

/** The program that plans would run. */
export const terraform: Check<'project'> = {
  name: 'terraform',
  observes: 'project',
  async run({ project, environment, env }) {
    const program = await terraformFor(project, environment, env);
    const now = Date.now();
    if (program === null) return [judgeOwnOpenTofu(env, now)];
    const output = await outputOf(program, ['version', '-json'], env);
    const version = versionOutput.safeParse(tryParseJson(output ?? '')).data?.terraform_version;
    if (version === undefined) {
      const named = env['TERRAFORM_BINARY_NAME'] ? ' (named by TERRAFORM_BINARY_NAME)' : '';
      return [failure(`${program}${named} is not on PATH, or does not run`, INSTALL)];
    }
    const name = NAMES[program] ?? program;
    const product = terraformToolOf({ TERRAFORM_BINARY_NAME: program }) === 'opentofu' ? 'OpenTofu' : 'Terraform';
    const fix = installSupported(product, now);
    if (isBefore(version, OLDEST, 2)) return [failure(`${name} ${OLDEST} or newer is needed, this is ${version}`, fix)];
    return [isSupported(product, version, now) ? ok(`${name} ${version}`) : unsupported(product, version, fix)];
  },
};

function judgeOwnOpenTofu(env: NodeJS.ProcessEnv, now: number): Finding {
  const { version, warning: fallback } = openTofuInUse({ env });
  if (fallback)
    return { ...warning(`Quorate's own ${fallback.message}`, fallback.fix, WORKSTATION), code: 'QRT-END-OF-SUPPORT' };
  if (!isSupported('OpenTofu', version, now)) return unsupported('OpenTofu', version, 'Update Quorate.');
  return ok(`Quorate's own OpenTofu ${version}, downloaded at first use`);
}

/** The user's own Terraform configuration has to let Terraform find the provider next to the stack. */
export const terraformConfiguration: Check<'project'> = {
  name: 'terraform configuration',
  observes: 'project',
  run({ env }) {
    const named = env['TF_CLI_CONFIG_FILE'];
    if (named && !existsSync(named)) {
      const message = `TF_CLI_CONFIG_FILE is set to ${named}, which does not exist: every command will warn about it`;
      return [warning(message, 'unset TF_CLI_CONFIG_FILE', WORKSTATION)];
    }
    const file = obstructingFile(env);
    if (file === null) return [ok('providers next to the stack are found')];
    const message = `the provider_installation block in ${file} keeps Terraform from looking for providers next to the stack`;
    return [failure(message, MIRROR_FIX)];
  },
};

export const CHECKS = [terraform, terraformConfiguration];
