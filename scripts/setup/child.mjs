// Runs other programs without version checks and needless warnings.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The project's directory. */
export const root = join(dirname(fileURLToPath(import.meta.url)), '..', '..');

/**
 * The environment of every program that the scripts start. It switches off version checks, and replaces a Terraform
 * configuration file that does not exist by an empty one: cdktf would show the warning about it as an error.
 */
export function childEnvironment(env = process.env) {
  const configuration = env.TF_CLI_CONFIG_FILE;
  return {
    ...env,
    CHECKPOINT_DISABLE: '1',
    DISABLE_VERSION_CHECK: '1',
    ...(configuration && !existsSync(configuration) && { TF_CLI_CONFIG_FILE: '/dev/null' }),
  };
}

/** Runs a program in the project's directory, with our output. Returns its exit code. */
export function run(program, args, { env = {}, stdio = 'inherit' } = {}) {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { cwd: root, env: { ...childEnvironment(), ...env }, stdio });
    // Ctrl-C in a terminal also reaches the child: this program only has to stay and end with the child's code.
    const stay = () => undefined;
    const pass = (signal) => child.kill(signal);
    process.on('SIGINT', stay).on('SIGTERM', pass);
    child.once('error', reject);
    child.once('close', (code, signal) => {
      process.off('SIGINT', stay).off('SIGTERM', pass);
      resolve(code ?? (signal === 'SIGINT' ? 130 : 1));
    });
  });
}

/** Runs a program from node_modules. */
export function runTool(name, args, options) {
  return run(join(root, 'node_modules', '.bin', name), args, options);
}

/** Runs `quorate`. */
export function runQuorate(args, options) {
  return run(process.execPath, [join(root, 'bin', 'quorate.mjs'), ...args], options);
}
