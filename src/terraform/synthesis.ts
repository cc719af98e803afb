import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { execa } from 'execa';
import * as z from 'zod';
import { RELEASES_FILE, reportedReleases, type StackReleases } from '../engine/index.js';
import { findProjectDir, originalName, stackName } from '../environment/index.js';
import { ownFrames, textOf } from '../lib/index.js';
import { environmentName, maskShapes, QuorateError, type RunOptions, reasonOf, runVariables } from '../schema/index.js';
import { chooseTerraform, withChosenTerraform } from './choose-binary.js';
import { privateDir } from './private-directory.js';
import { refreshNetwork } from './stack-network.js';

/** A stack as it was just synthesized. */
export interface SynthesisedStack {
  readonly name: string;
  /** Directory that Terraform runs in. */
  readonly dir: string;
  /** `cdk.tf.json`, or `cdk.tf` with the option `hcl`. */
  readonly configurationFile: string;
  /** The releases that all stacks of the project specify. @default not known */
  readonly releases?: readonly StackReleases[];
}

/** The project's program failed. `releases` is what its stacks had specified until then. */
export class SynthesisFailure extends QuorateError {
  constructor(
    message: string,
    readonly releases: readonly StackReleases[],
  ) {
    super('QRT-SYNTH', message, 'Fix the error above, then run the command again.');
  }
}

export interface SynthesisOptions {
  /** Receives the output of the project's program, warnings included. */
  readonly note: (text: string) => void;
  /** Whether to write HCL. @default false */
  readonly hcl?: boolean;
  /** Directory to write into, relative to the project. @default the directory in cdktf.json */
  readonly output?: string;
  /** Environment variables of the project's program. @default those of this process */
  readonly env?: NodeJS.ProcessEnv;
  /** @default those in its variables */
  readonly run?: RunOptions;
}

const projectFile = z.object({
  app: z.string().min(1).optional(),
  output: z.string().min(1).default('cdktf.out'),
  context: z.record(z.string(), z.unknown()).default({}),
  terraformModules: z.array(z.union([z.string(), z.object({ source: z.string() })])).default([]),
});

const manifest = z.object({
  stacks: z.record(
    z.string(),
    z.object({
      workingDirectory: z.string(),
      synthesizedStackPath: z.string(),
      annotations: z.array(z.object({ constructPath: z.string(), level: z.string(), message: z.string() })).default([]),
    }),
  ),
});

/** The memory limit that cdktf sets when there is none: the generated bindings of large providers need it. */
const NODE_OPTIONS = '--max-old-space-size=4096';

/** With Yarn's Plug'n'Play the options that the project's program needs and this command does without: `bin` sets it. */
export const APP_NODE_OPTIONS = 'QUORATE_APP_NODE_OPTIONS';

/** Some constructs of cdktf check Terraform's version. This is their error when it does not exist. */
const ASKS_FOR_VERSION = /Could not determine version of terraform/;

/**
 * Runs the project's `app` as cdktf does, with the same variables, and finds one of its stacks.
 *
 * @param cwd - the project's directory, or one below it
 * @throws QuorateError `QRT-ENVIRONMENT`, `QRT-PROJECT` when there is no project, `QRT-SYNTH` when its program fails
 */
export async function synthesise(cwd: string, name: string, options: SynthesisOptions): Promise<SynthesisedStack> {
  if (!environmentName.safeParse(name).success) {
    throw new QuorateError(
      'QRT-ENVIRONMENT',
      `"${name}" is not the name of an environment: expected 1 to 31 lower-case letters, digits and dashes`,
      'Environments are the stacks of the project: specify one of them.',
    );
  }
  const root = findProjectDir(cwd);
  const { app, context, terraformModules, ...project } = readProject(root, cwd);
  if (app === undefined) throw wrongProject(root, 'it has no "app", the command that synthesizes the stacks');
  const { output = project.output } = options;
  const env = withChosenTerraform(options.env);
  const made = join(root, output, 'manifest.json');
  const before = changeOf(made);
  // CDKTF creates only the last directory of the path.
  mkdirSync(join(root, output), { recursive: true });
  const relativeModules = terraformModules.filter((one) => /^\.\.?\//.test(typeof one === 'string' ? one : one.source));
  const scratch = privateDir('synthesis');
  const releasesFile = join(scratch.path, 'releases');
  const run = await execa(app, {
    shell: true,
    cwd: root,
    // Find the project's own tools, even if npx did not start this command.
    preferLocal: true,
    localDir: root,
    extendEnv: false,
    env: {
      NODE_OPTIONS,
      ...withoutVariables(env),
      ...runVariables(options.run),
      ...(env[APP_NODE_OPTIONS] && { NODE_OPTIONS: env[APP_NODE_OPTIONS] }),
      [RELEASES_FILE]: releasesFile,
      CDKTF_OUTDIR: output,
      CDKTF_CONTINUE_SYNTH_ON_ERROR_ANNOTATIONS: 'true',
      CDKTF_CONTEXT_JSON: JSON.stringify({ ...contextOf(context), cdktfRelativeModules: relativeModules }),
      SYNTH_HCL_OUTPUT: String(options.hcl ?? false),
    },
    stdin: 'ignore',
    all: true,
    reject: false,
  });
  const releases = reportedReleases(releasesFile);
  scratch.remove();
  const printed = run.all?.trim() ?? '';
  if (run.exitCode !== 0) {
    if (ASKS_FOR_VERSION.test(printed) && (await chooseTerraform(cwd, name, options.run)))
      return synthesise(cwd, name, options);
    throw new SynthesisFailure(
      `the project's CDKTF app failed (\`${app}\`, exit ${run.exitCode ?? run.signal ?? 'unknown'}):\n${maskShapes(ownFrames(printed, root))}`,
      releases,
    );
  }
  if (printed !== '') options.note(printed);
  if (changeOf(made) === before) {
    throw new QuorateError(
      'QRT-SYNTH',
      `\`${app}\` wrote no ${join(output, 'manifest.json')}`,
      'Its last line has to be app.synth(), with `const app = new App()` and no custom outdir.',
    );
  }
  const names = [name, stackName(root, name), originalName(root, name)] as const;
  const stack = stackOf(join(root, output), names, options.note);
  await refreshNetwork(stack.configurationFile);
  return { ...stack, releases };
}

/**
 * Whether the project has a program that makes stacks. Configurations in HCL have none.
 *
 * @throws QuorateError `QRT-PROJECT` when its `cdktf.json` cannot be read
 */
export function hasStacks(cwd: string): boolean {
  const root = findProjectDir(cwd);
  return existsSync(join(root, 'cdktf.json')) && readProject(root, cwd).app !== undefined;
}

/** The configuration of a stack as the project has it now. Throws the errors of {@link synthesise}. */
export async function configurationOf(cwd: string, name: string, options: SynthesisOptions): Promise<unknown> {
  const { configurationFile } = await synthesise(cwd, name, options);
  return JSON.parse(readFileSync(configurationFile, 'utf8'));
}

/** The configurations of all stacks, as {@link configurationOf} has just synthesized them. */
export function lastConfigurations(root: string, output = outputOf(root)): readonly unknown[] {
  const read = (file: string): unknown => JSON.parse(readFileSync(resolve(root, output, file), 'utf8'));
  return Object.values(manifest.parse(read('manifest.json')).stacks).map((stack) => read(stack.synthesizedStackPath));
}

/** The directory that a project synthesizes into, relative to it. @throws QuorateError `QRT-PROJECT` */
export function outputOf(root: string): string {
  return readProject(root, root).output;
}

/** The directory that Terraform runs in for a stack, whether or not it was ever synthesized. */
export function stackDir(root: string, name: string): string {
  return join(root, readProject(root, root).output, 'stacks', stackName(root, name));
}

function readProject(root: string, cwd: string) {
  const file = join(root, 'cdktf.json');
  if (!existsSync(file)) {
    throw new QuorateError(
      'QRT-PROJECT',
      `there is no project here: neither ${cwd} nor a directory above it has a cdktf.json`,
      'Change into the directory of your project, or create one here with `npx quorate init`.',
    );
  }
  let json: unknown;
  try {
    json = JSON.parse(textOf(readFileSync(file)));
  } catch (error) {
    throw wrongProject(root, `it is not JSON: ${reasonOf(error)}`);
  }
  const parsed = projectFile.safeParse(json);
  if (!parsed.success) throw wrongProject(root, z.prettifyError(parsed.error));
  return parsed.data;
}

function wrongProject(root: string, what: string): QuorateError {
  return new QuorateError(
    'QRT-PROJECT',
    `${join(root, 'cdktf.json')}: ${what}`,
    'Fix the file; `npx quorate init` in an empty directory shows one.',
  );
}

/** @param names of the same environment: the one that was asked for, then those before and after a rename */
function stackOf(
  output: string,
  names: readonly [string, ...string[]],
  note: SynthesisOptions['note'],
): SynthesisedStack {
  const { stacks } = manifest.parse(JSON.parse(readFileSync(join(output, 'manifest.json'), 'utf8')));
  const name = names.find((one) => Object.hasOwn(stacks, one)) ?? names[0];
  const found = stacks[name];
  if (!found) {
    throw new QuorateError(
      'QRT-REVIEW-PLAN',
      `the project has no stack ${name}: it has ${Object.keys(stacks).join(', ') || 'none'}`,
      'Environments are the stacks of the project: specify one of them. A new project has `prod` once stacks/prod.ts is filled in and stacks/holders has keys.',
    );
  }
  for (const { level, constructPath, message } of found.annotations)
    note(`${plainLevel(level)}: ${message} [${constructPath}]`);
  if (found.annotations.some(({ level }) => plainLevel(level) === 'error')) {
    throw new QuorateError('QRT-SYNTH', `${name} has errors, see above`, 'Fix the stack, then run the command again.');
  }
  return {
    name,
    dir: resolve(output, found.workingDirectory),
    configurationFile: resolve(output, found.synthesizedStackPath),
  };
}

/** Hides `TF_VAR_…` from the project's program: it would write the values into the configuration. */
function withoutVariables(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('TF_VAR_')));
}

/** The context in cdktf.json replaces that of the environment variable, as with cdktf. */
function contextOf(context: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  if (Object.keys(context).length > 0) return context;
  return JSON.parse(process.env['CDKTF_CONTEXT_JSON'] || '{}');
}

function changeOf(file: string): number | undefined {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs;
}

function plainLevel(level: string): string {
  return level.replace(/^@cdkt[fn]\//, '').replace(/^warn$/, 'warning');
}
