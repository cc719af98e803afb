import type { Command } from 'commander';
import { type ClusterSpec, readSpec } from '../cluster/index.js';
import { assertOwnStore, type Environment, environmentOf, notDeployed } from '../environment/index.js';
import { type CommandIO, interruptible } from '../lib/index.js';
import type { Preparation } from '../operations/job/job.js';
import { type ForeseenStep, foresee, runOperation } from '../operations/job/run.js';
import { withExitCodes } from './exit.js';

/** Options of every command that changes a running cluster. */
export interface DayTwoOptions {
  /** Show the steps and change nothing. */
  readonly plan: boolean;
  readonly json: boolean;
}

/** The part that differs from command to command. */
export interface DayTwoCommand<R> {
  /** Name of the operation in the lock and in the journal. */
  readonly kind: string;
  readonly prepare: (environment: Environment, spec: ClusterSpec) => Preparation<R> | Promise<Preparation<R>>;
  /** Runs before the result is printed. */
  readonly onResult?: (result: R, environment: Environment) => Promise<void>;
  /** The result in one or a few lines. */
  readonly render: (result: R) => string;
  /** The error of a part that failed without stopping the others. It follows the result, and sets the exit code. */
  readonly failure?: () => Error | undefined;
  /** Shows progress also with `--json`, where a person may have to act on it. @default false */
  readonly alwaysReports?: boolean;
}

/** Adds `--plan`, `--json` and the exit codes to a command that changes a running cluster. */
export function dayTwoOptions(command: Command): Command {
  command.option('--plan', 'show the steps, change nothing', false).option('--json', 'print the result as JSON', false);
  return withExitCodes(command, { 0: 'done, or plan shown', 1: 'refused or failed' });
}

/**
 * Gives a command whose first argument is an environment those options, and {@link runDayTwo} as its action.
 *
 * @param describe receives the command's arguments and options
 */
export function asDayTwo<Rest extends unknown[], R>(
  io: CommandIO,
  command: Command,
  describe: (name: string, ...rest: Rest) => DayTwoCommand<R>,
): Command {
  return dayTwoOptions(command).action((name: string, ...rest: Rest) =>
    runDayTwo(io, name, command.opts(), describe(name, ...rest)),
  );
}

/**
 * Runs such a command: takes the lock, reports each step as it begins, and writes the steps to the journal.
 * With `--plan` it only shows the steps.
 */
export async function runDayTwo<R>(
  io: CommandIO,
  name: string,
  { plan, json }: DayTwoOptions,
  { kind, prepare, onResult, render, failure, alwaysReports }: DayTwoCommand<R>,
): Promise<void> {
  const { environment, spec } = await deployed(io.cwd, name);
  const preparation = await prepare(environment, spec);
  await interruptible(async (signal) => {
    const progress = json && !alwaysReports ? () => undefined : io.note;
    if (plan) {
      const steps = await foresee(environment, spec, kind, preparation, signal, progress);
      io.print(json ? JSON.stringify({ environment: name, kind, steps }, null, 2) : renderSteps(steps));
      return;
    }
    const result = await runOperation(environment, spec, kind, preparation, { signal, progress });
    await onResult?.(result, environment);
    io.print(json ? JSON.stringify(result, null, 2) : render(result));
  });
  const error = failure?.();
  if (error) throw error;
}

export function renderSteps(steps: readonly ForeseenStep[]): string {
  if (steps.length === 0) return 'nothing to do';
  return steps
    .map(({ step, reason, details = [] }, index) => [`${index + 1}. ${step}: ${reason}`, ...details].join('\n   '))
    .join('\n');
}

export interface Deployed {
  readonly environment: Environment;
  readonly spec: ClusterSpec;
}

/**
 * Opens an environment and reads the cluster that was deployed to it last.
 *
 * @throws QuorateError `QRT-ENVIRONMENT` or `QRT-NOT-DEPLOYED`.
 */
export async function deployed(cwd: string, name: string): Promise<Deployed> {
  const environment = environmentOf(cwd, name);
  await assertOwnStore(environment);
  const spec = await readSpec(environment.store);
  if (!spec) throw notDeployed(environment);
  return { environment, spec };
}
