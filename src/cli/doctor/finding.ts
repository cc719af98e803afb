import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** The result of a check; `warn` means that it works but may surprise. */
export interface Finding {
  readonly check: string;
  readonly result: 'ok' | 'warn' | 'fail';
  readonly message: string;
  /** What to do about it; null when nothing has to be done. */
  readonly fix: string | null;
}

/** Input of the checks. */
export interface Surroundings {
  /** The project's directory. */
  readonly project: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The environment to check, or null. */
  readonly environment: string | null;
  /** The configuration of its stack, as it was just synthesized; undefined without one. */
  readonly configuration?: unknown;
}

/** Looks at one thing and changes nothing. */
export type Check = (surroundings: Surroundings) => Promise<Finding> | Finding;

export function ok(check: string, message: string): Finding {
  return { check, result: 'ok', message, fix: null };
}

export function warn(check: string, message: string, fix: string): Finding {
  return { check, result: 'warn', message, fix };
}

export function fail(check: string, message: string, fix: string): Finding {
  return { check, result: 'fail', message, fix };
}

const PATIENCE_MS = 10_000;

/** Runs a program and returns its output; null when the program is not on PATH or fails. */
export async function outputOf(
  program: string,
  args: readonly string[],
  { env }: Surroundings,
): Promise<string | null> {
  try {
    const quiet = { ...env, CHECKPOINT_DISABLE: '1', TF_CLI_CONFIG_FILE: '/dev/null' };
    const { stdout } = await promisify(execFile)(program, [...args], { env: quiet, timeout: PATIENCE_MS });
    return stdout;
  } catch {
    return null;
  }
}
