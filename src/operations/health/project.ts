// The observation of the workstation, the project and its stack, which only `doctor` makes.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { HostShell } from '../../drivers/index.js';
import type { EngineClient } from '../../engine/index.js';
import { hostsIn, outsideHostsIn } from '../../platforms/index.js';
import { QuorateError } from '../../schema/index.js';
import { configurationOf, hasStacks } from '../../terraform/synthesis.js';

export interface ProjectRequest {
  /** The project's directory. */
  readonly project: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** The environment to check, or null. */
  readonly environment: string | null;
  /** URLs to test from the nodes. @default only those of the stacks */
  readonly issuers?: readonly string[] | undefined;
  readonly progress?: (line: string) => void;
  /** Reads from the cluster with the caller's own login; undefined without one. @default nothing is checked that needs it */
  readonly asCaller?: (<T>(read: (client: EngineClient) => Promise<T>) => Promise<T | undefined>) | undefined;
}

export interface ProjectObservation extends ProjectRequest {
  /** The configuration of the environment's stack, as it was just synthesized; undefined without one. */
  readonly configuration?: unknown;
  readonly synthesisError?: QuorateError;
}

/** Synthesizes the stack. On a terminal it also logs in to its servers, because checks run in parallel and cannot prompt. */
export async function observeProject(request: ProjectRequest): Promise<ProjectObservation> {
  const { project, environment } = request;
  try {
    if (environment === null || !hasStacks(project)) return request;
    const configuration = await configurationOf(project, environment, { note: () => undefined });
    const outside = Object.values(outsideHostsIn(configuration)).flatMap((host) => host ?? []);
    await HostShell.logInFirst(hostsIn(configuration), project, outside);
    return { ...request, configuration };
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return { ...request, synthesisError: error };
  }
}

const PATIENCE_MS = 10_000;

/** Runs a program and returns its output; null when the program is not on PATH or fails. */
export async function outputOf(
  program: string,
  args: readonly string[],
  env: ProjectRequest['env'],
): Promise<string | null> {
  try {
    const quiet = { ...env, CHECKPOINT_DISABLE: '1', TF_CLI_CONFIG_FILE: '/dev/null' };
    const { stdout } = await promisify(execFile)(program, [...args], { env: quiet, timeout: PATIENCE_MS });
    return stdout;
  } catch {
    return null;
  }
}
