// Which program runs a stack: Terraform or OpenTofu.
import { deployedWith } from '../cluster/index.js';
import { acquireOpenTofu, describeProgress, findPrograms, OPENTOFU } from '../engine/index.js';
import { environmentOf } from '../environment/index.js';
import { interruptible, processIO } from '../lib/index.js';
import { plannedEnvironment, type RunOptions } from '../schema/index.js';
import { terraformBinary } from './run.js';

const VARIABLE = 'TERRAFORM_BINARY_NAME';

/**
 * The program for an environment: the one that the variable specifies, else the tool of its last deploy, else the first
 * of `terraform` and `tofu` on PATH. Null means Quorate's own OpenTofu.
 *
 * @param name of the environment; null for a new one
 */
export async function terraformFor(cwd: string, name: string | null, env: NodeJS.ProcessEnv): Promise<string | null> {
  if (env[VARIABLE]) return env[VARIABLE];
  const isOnPath = async (program: string) => (await findPrograms(program, env)).length > 0;
  const last = name === null ? undefined : await lastTool(cwd, name);
  if (last === 'terraform' || (last === undefined && (await isOnPath('terraform')))) return 'terraform';
  return (await isOnPath('tofu')) ? 'tofu' : null;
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
        note(`opentofu@${OPENTOFU.version}: ${describeProgress(event)}`);
      },
    }),
  );
  if (isDownloaded) note(`Quorate uses OpenTofu ${OPENTOFU.version}. For cdktf: export ${VARIABLE}=${path}`);
  return path;
}
