import { existsSync } from 'node:fs';
import * as z from 'zod';
import { MIRROR_FIX, obstructingFile } from '../../../../distribution/index.js';
import { assertOpenTofuPinned, OPENTOFU } from '../../../../engine/index.js';
import { tryParseJson } from '../../../../lib/index.js';
import { isBefore } from '../../../../schema/index.js';
import { terraformFor } from '../../../../terraform/choose-binary.js';
import { OLDEST_TERRAFORM } from '../../../../terraform/run.js';
import type { Check } from '../../check.js';
import { ok, WORKSTATION } from '../../finding.js';
import { outputOf } from '../../project.js';
import { failure, warning } from './problems.js';

const OLDEST = OLDEST_TERRAFORM.join('.');
const NAMES: Readonly<Record<string, string>> = { terraform: 'Terraform', tofu: 'OpenTofu' };
const INSTALL =
  `Install Terraform ${OLDEST} or newer (https://developer.hashicorp.com/terraform/install), or OpenTofu ` +
  '(https://opentofu.org/docs/intro/install) and `export TERRAFORM_BINARY_NAME=tofu`.';

const versionOutput = z.object({ terraform_version: z.string() });

/** The program that plans would run. */
export const terraform: Check<'project'> = {
  name: 'terraform',
  observes: 'project',
  async run({ project, environment, env }) {
    const program = await terraformFor(project, environment, env);
    if (program === null) {
      assertOpenTofuPinned();
      return [ok(`Quorate's own OpenTofu ${OPENTOFU.version}, downloaded at first use`)];
    }
    const output = await outputOf(program, ['version', '-json'], env);
    const version = versionOutput.safeParse(tryParseJson(output ?? '')).data?.terraform_version;
    if (version === undefined) {
      const named = env['TERRAFORM_BINARY_NAME'] ? ' (named by TERRAFORM_BINARY_NAME)' : '';
      return [failure(`${program}${named} is not on PATH, or does not run`, INSTALL)];
    }
    const name = NAMES[program] ?? program;
    if (!isBefore(version, OLDEST, 2)) return [ok(`${name} ${version}`)];
    return [failure(`${name} ${OLDEST} or newer is needed, this is ${version}`, INSTALL)];
  },
};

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
