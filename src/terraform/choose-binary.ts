// Which program runs a stack: Terraform or OpenTofu.
import { deployedWith } from '../cluster/index.js';
import { acquireOpenTofu, describeProgress, findPrograms, openTofuInUse } from '../engine/index.js';
import { environmentOf } from '../environment/index.js';
import { interruptible, processIO } from '../lib/index.js';
import { isSupported, plannedEnvironment, type RunOptions } from '../schema/index.js';
import { terraformBinary, terraformVersion } from './run.js';

const VARIABLE = 'TERRAFORM_BINARY_NAME';

/**
 * The program for an environment: the one that the variable specifies, else the tool of its last deploy, else the first
 * of `terraform` and `tofu` on PATH, unless upstream supports only the second. Null means Quorate's own OpenTofu.
 *
 * @param name of the environment; null for a new one
 */
export async function terraformFor(cwd: string, name: string | null, env: NodeJS.ProcessEnv): Promise<string | null> {
  if (env[VARIABLE]) return env[VARIABLE];
  const isOnPath = async (program: string) => (await findPrograms(program, env)).length > 0;
  const last = name === null ? undefined : await lastTool(cwd, name);
  if (last === 'terraform') return 'terraform';
  const hasTofu = await isOnPath('tofu');
  if (last !== undefined || !(await isOnPath('terraform'))) return hasTofu ? 'tofu' : null;
  return hasTofu && (await isOnlyTofuSupported(env)) ? 'tofu' : 'terraform';
}

async function isOnlyTofuSupported(env: NodeJS.ProcessEnv): Promise<boolean> {
  const [terraform, tofu] = await Promise.all([terraformVersion('terraform', env), terraformVersion('tofu', env)]);
  if (terraform === null || tofu === null) return false;
  return isSupported('OpenTofu', tofu, Date.now()) && !isSupported('Terraform', terraform, Date.now());
}

/** The plan reports an invalid name, and a store that cannot be read. */
async function lastTool(cwd: string, name: string) {
  try {
    return await deployedWith(environmentOf(cwd, name).store);
  } catch {
    return undefined;
  }
}

/**
 * Chooses the program for this command and all that it starts. Downloads OpenTofu if it is needed.
 *
 * @param name of the environment; null to choose without reading its store
 * @returns whether the choice has changed
 * @throws QuorateError `QRT-TERRAFORM` when it cannot be downloaded
 */
export async function chooseTerraform(cwd: string, name: string | null, run?: RunOptions): Promise<boolean> {
  const before = terraformBinary();
  const environment = name && plannedEnvironment(name, process.env, run);
  const program = (await terraformFor(cwd, environment, process.env)) ?? (await ownOpenTofu());
  if (program !== before) process.env[VARIABLE] = program;
  return program !== before;
}

/** Adds the choice of {@link chooseTerraform} to variables that were copied before it, unless they have their own. */
export function withChosenTerraform(env = process.env): NodeJS.ProcessEnv {
  return { ...env, [VARIABLE]: env[VARIABLE] || process.env[VARIABLE] };
}

async function ownOpenTofu(): Promise<string> {
  const { note } = processIO;
  let isDownloaded = false;
  const path = await interruptible((signal) =>
    acquireOpenTofu({
      signal,
      onProgress: (event) => {
        isDownloaded = true;
        note(`opentofu: ${describeProgress(event)}`);
      },
    }),
  );
  const { version, warning } = openTofuInUse();
  if (isDownloaded) note(`Quorate uses OpenTofu ${version}. For cdktf: export ${VARIABLE}=${path}`);
  if (warning) note(`QRT-END-OF-SUPPORT: ${warning.message}.\n${warning.fix}`);
  return path;
}
