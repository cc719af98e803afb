import * as z from 'zod';
import { assertOpenTofuPinned, OPENTOFU } from '../../engine/index.js';
import { tryParseJson } from '../../lib/index.js';
import { isBefore, QuorateError } from '../../schema/index.js';
import { terraformFor } from '../../terraform/choose-binary.js';
import { OLDEST_TERRAFORM } from '../../terraform/run.js';
import { type Check, type Finding, fail, ok, outputOf, type Surroundings } from './finding.js';

const OLDEST = OLDEST_TERRAFORM.join('.');
const NAMES = { terraform: 'Terraform', tofu: 'OpenTofu' } as const;
const INSTALL =
  `Install Terraform ${OLDEST} or newer (https://developer.hashicorp.com/terraform/install), or OpenTofu ` +
  '(https://opentofu.org/docs/intro/install) and `export TERRAFORM_BINARY_NAME=tofu`.';

const versionOutput = z.object({ terraform_version: z.string() });

/** Checks the program that plans would run. */
export const checkTerraform: Check = async (surroundings) => {
  const { project, environment, env } = surroundings;
  const chosen = await terraformFor(project, environment, env);
  if (chosen === null) return checkOwn();
  const version = await versionOf(chosen, surroundings);
  if (version !== null) return judge(chosen, version);
  const named = env['TERRAFORM_BINARY_NAME'] ? ' (named by TERRAFORM_BINARY_NAME)' : '';
  return fail('terraform', `${chosen}${named} is not on PATH, or does not run`, INSTALL);
};

function checkOwn(): Finding {
  try {
    assertOpenTofuPinned();
    return ok('terraform', `Quorate's own OpenTofu ${OPENTOFU.version}, downloaded at first use`);
  } catch (error) {
    if (error instanceof QuorateError) return fail('terraform', error.message, error.fix);
    throw error;
  }
}

async function versionOf(program: string, surroundings: Surroundings): Promise<string | null> {
  const output = await outputOf(program, ['version', '-json'], surroundings);
  if (output === null) return null;
  const parsed = versionOutput.safeParse(tryParseJson(output));
  return parsed.success ? parsed.data.terraform_version : null;
}

function judge(program: string, version: string) {
  const name = program === 'terraform' || program === 'tofu' ? NAMES[program] : program;
  if (!isBefore(version, OLDEST, 2)) return ok('terraform', `${name} ${version}`);
  return fail('terraform', `${name} ${OLDEST} or newer is needed, this is ${version}`, INSTALL);
}
