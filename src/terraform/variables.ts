// Values of Terraform's input variables. Terraform runs in a stack's output directory, so it finds no file of the project.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { QuorateError } from '../schema/index.js';

/** The options `--var` and `--var-file`. */
export interface VariableOptions {
  /** Each as `NAME=VALUE`. @default none */
  readonly var?: readonly string[] | undefined;
  /** Relative to the directory that the command was called in. @default none */
  readonly varFile?: readonly string[] | undefined;
}

/** The files alongside `cdktf.json` that cdktf reads, lowest precedence first. */
const AUTOMATIC = [/^terraform\.tfvars$/, /^terraform\.tfvars\.json$/, /\.auto\.tfvars$/, /\.auto\.tfvars\.json$/];

/**
 * The project's own variable files, followed by the named ones, as absolute paths.
 *
 * @throws QuorateError `QRT-PROJECT` when a named one is no file
 */
export function variableFilesOf(root: string, named: readonly string[] = [], cwd = root): string[] {
  const missing = named.find((file) => !statSync(resolve(cwd, file), { throwIfNoEntry: false })?.isFile());
  if (missing !== undefined)
    throw new QuorateError('QRT-PROJECT', `there is no variable file ${missing}`, 'Correct the path after --var-file.');
  const names = readdirSync(root).sort();
  const automatic = AUTOMATIC.flatMap((pattern) => names.filter((name) => !name.startsWith('.') && pattern.test(name)));
  return [...automatic.map((name) => join(root, name)), ...named.map((file) => resolve(cwd, file))];
}

/** Terraform's arguments. An assignment takes precedence over every file. */
export function variableArguments(files: readonly string[], assignments: readonly string[] = []): string[] {
  return [...files.map((file) => `-var-file=${file}`), ...assignments.map((assignment) => `-var=${assignment}`)];
}

/** Whether a file, an assignment or the environment sets a variable. */
export function isAssigned(name: string, files: readonly string[], assignments: readonly string[]): boolean {
  const assignment = new RegExp(`^\\s*${name}\\s*=|"${name}"\\s*:`, 'm');
  const texts = [...assignments, ...files.map((file) => readFileSync(file, 'utf8'))];
  return `TF_VAR_${name}` in process.env || texts.some((text) => assignment.test(text));
}
