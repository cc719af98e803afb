import { chmodSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { mirrorObstacle } from '../distribution/index.js';
import {
  awaitOrphanedApply,
  type EnvironmentPaths,
  environmentPaths,
  findProjectDir,
  originalName,
} from '../environment/index.js';
import type { StoredObject } from '../platforms/index.js';
import { isRefusal, type PlanError, parseJson, planMaskOf } from '../review/index.js';
import { environmentName, hasCode, plannedEnvironment, type RunOptions } from '../schema/index.js';
import { chooseTerraform, withChosenTerraform } from './choose-binary.js';
import { ownErrors, ownWarnings, planErrors } from './diagnostics.js';
import { withHeartbeat } from './heartbeat.js';
import { toBeReviewed } from './large-plan.js';
import { privateDir } from './private-directory.js';
import { assertTerraform, planningFailed, runTerraform, showPlan, terraformVersion } from './run.js';
import { RunningProvider, wasInitialized } from './running-provider.js';
import { networkVariables } from './stack-network.js';
import { lockedFix, lockOfUser } from './state-lock.js';
import { hasStacks, type SynthesisedStack, stackDir, synthesise } from './synthesis.js';
import { keepWhole, taintedIn, wayOut } from './tainted.js';
import { type VariableOptions, variableArguments, variableFilesOf } from './variables.js';

/** A plan that was just made from the project's stack. */
export interface StackPlan {
  /** The plan as JSON. */
  readonly json: unknown;
  /** The plan file. It holds the secrets of the stack, so that only this user can read it. */
  readonly file: string;
  /** Directory in which it can be applied. */
  readonly dir: string;
  /** The variables that it was made with, and is applied with. They may hold a token. */
  readonly env: NodeJS.ProcessEnv;
  /** The synthesized configuration. */
  readonly configurationFile: string;
  /** Whether Terraform refreshed the state; false when `TF_CLI_ARGS` or `TF_CLI_ARGS_plan` switched that off. */
  readonly refreshed: boolean;
  /** Terraform's errors when planning failed but still left a plan, else null. */
  readonly complaint: string | null;
  /** The same errors one by one, not masked. @default none */
  readonly errors?: readonly PlanError[];
  /** Where its apply is recorded while it runs. @default nowhere */
  readonly paths?: EnvironmentPaths | undefined;
  /** The provider that made it, and continues running for its apply. */
  readonly provider: RunningProvider;
  /** Removes the plan, and ends the provider. */
  readonly dispose: () => void;
}

/** `note` receives each phase as it begins, and what the project's program prints. */
export interface PlanOptions extends VariableOptions {
  /** Directory that the command was called in. */
  readonly cwd: string;
  readonly note: (text: string) => void;
  /** All variables of the project's program, Terraform and the provider. @default those of this process */
  readonly env?: NodeJS.ProcessEnv;
  /** For the constructs and the provider, also during the apply. @default those of this process */
  readonly run?: RunOptions;
  /** Whether to plan the destruction of everything in the stack. @default false */
  readonly destroy?: boolean;
  /** Addresses of resources that Terraform is told to replace. @default none */
  readonly replace?: readonly string[];
  /** Addresses to which the plan is limited, with their dependencies. @default the whole stack */
  readonly targets?: readonly string[];
  /**
   * Tells whether an object can be used whose creation failed half way. Protected ones that can are kept; without this
   * function the plan only says how.
   */
  readonly isWhole?: (object: StoredObject) => Promise<boolean>;
  /** A user who is known to run no Terraform on this state. A lock that they have left is released. @default none */
  readonly idleUser?: string;
  /** Called between synthesis and planning. */
  readonly beforePlan?: (stack: SynthesisedStack) => Promise<void>;
  /** Reads what the refresh has found. If it returns options, the plan is made again with them. */
  readonly learn?: (json: unknown) => Promise<RunOptions | null>;
}

/**
 * Plans a stack: synthesis, initialization, refresh, plan. The plan is Terraform's own file on every backend; on HCP
 * Terraform with remote runs it names the run that is applied.
 *
 * @throws QuorateError `QRT-REVIEW-PLAN` when there is no plan afterwards; also throws the errors of synthesis
 */
export async function planStack(name: string, options: PlanOptions): Promise<StackPlan> {
  // Without a project there is nothing to download a program for: synthesis says so.
  const { cwd, run } = options;
  if (hasStacks(cwd)) await chooseTerraform(cwd, name, run);
  const environment = plannedEnvironment(name, process.env, run);
  const isKnown = hasStacks(cwd) && environmentName.safeParse(environment).success;
  const paths = isKnown ? environmentPaths(findProjectDir(cwd), originalName(cwd, environment)) : undefined;
  if (paths) await awaitOrphanedApply(paths, environment, options.note);
  const plan = await withProvider(options, (provider) => {
    startEarly(provider, cwd, name);
    return planProject(name, options, provider);
  });
  return { ...plan, paths };
}

/**
 * Plans the configuration in a directory: initialization, refresh, plan.
 *
 * @throws QuorateError `QRT-REVIEW-PLAN` when there is no plan afterwards
 */
export function planIn(stack: SynthesisedStack, options: Partial<PlanOptions> = {}): Promise<StackPlan> {
  return withProvider(options, (provider) => planDir(stack, options, provider));
}

/** A plan whose `dispose` leaves the provider running. */
type Planned = Omit<StackPlan, 'provider'>;

async function withProvider(
  { run, env }: Partial<PlanOptions>,
  plan: (provider: RunningProvider) => Promise<Planned>,
): Promise<StackPlan> {
  const provider = new RunningProvider(run, withChosenTerraform(env));
  try {
    const planned = await plan(provider);
    const dispose = () => {
      planned.dispose();
      void provider.end();
    };
    return { ...planned, provider, dispose };
  } catch (error) {
    await provider.end();
    throw error;
  }
}

/** The provider of the last synthesis is nearly always that of the next one. */
function startEarly(provider: RunningProvider, cwd: string, name: string): void {
  try {
    provider.start(stackDir(findProjectDir(cwd), environmentName.parse(name)));
  } catch {
    // Synthesis says what is wrong with the name or the project.
  }
}

async function planProject(name: string, options: PlanOptions, provider: RunningProvider): Promise<Planned> {
  const asked = terraformVersion();
  const stack = await synthesise(options.cwd, name, options).catch(async (error: unknown) => {
    // Constructs need Terraform's version, too: if Terraform is missing, say that instead of showing their error.
    if (hasCode(error, 'QRT-SYNTH')) assertTerraform(await asked, '{}');
    throw error;
  });
  await provider.setVariables(networkVariables());
  const version = await asked;
  assertTerraform(version, readFileSync(stack.configurationFile, 'utf8'));
  await options.beforePlan?.(stack);
  const awaited = `Terraform to refresh and plan ${name}`;
  const makePlan = () => withHeartbeat(options.note, awaited, () => planDir(stack, options, provider));
  const plan = await makePlan();
  const learned = await options.learn?.(plan.json).catch((error: unknown) => {
    plan.dispose();
    throw error;
  });
  if (!learned) return plan;
  plan.dispose();
  await provider.addOptions(learned);
  return await makePlan();
}

async function planDir(
  stack: SynthesisedStack,
  options: Partial<PlanOptions>,
  provider: RunningProvider,
): Promise<Planned> {
  const { dir, configurationFile } = stack;
  const { destroy = false, replace = [], targets = [], isWhole, note, cwd = dir } = options;
  const variables = variableArguments(variableFilesOf(findProjectDir(cwd), options.varFile, cwd), options.var);
  provider.start(dir);
  const skipsInit = wasInitialized(dir, provider.env) && !concernsInit(provider.env);
  if (!skipsInit) await initialize(stack, provider.env);
  const env = { ...provider.env, ...(await provider.variables(dir)) };
  const { path: own, remove: dispose } = privateDir('plan');
  try {
    closePlan(join(dir, 'plan'));
    const file = join(own, 'plan');
    const chosen = [
      ...(destroy ? ['-destroy'] : []),
      ...replace.map((address) => `-replace=${address}`),
      ...targets.map((address) => `-target=${address}`),
    ];
    const args = ['plan', '-input=false', '-no-color', `-out=${file}`, ...chosen, ...variables];
    let planned = await runTerraform(args, { dir, env });
    // Terraform itself notices that providers, modules or the backend have changed.
    if (skipsInit && !planned.succeeded && !planned.interrupted && ASKS_FOR_INIT.test(planned.output)) {
      await initialize(stack, provider.env);
      planned = await runTerraform(args, { dir, env });
    }
    const left = planned.succeeded || !options.idleUser ? undefined : lockOfUser(options.idleUser, planned.output);
    if (left !== undefined && (await runTerraform(['force-unlock', '-force', left], { dir, env })).succeeded) {
      note?.(`${stack.name}: released the state lock ${left}, whose holder has ended`);
      planned = await runTerraform(args, { dir, env });
    }
    if (planned.stateError) throw planningFailed(`planning ${stack.name} failed`, planned.stateError);
    // The signal may have come too late to stop Terraform. No apply may follow it.
    if (planned.interrupted && planned.succeeded) throw interrupted(stack.name);
    const halfMade = planned.succeeded || destroy ? [] : await taintedIn(stack, planned.output, provider.env);
    if (isWhole && (await keepWhole({ dir, env: provider.env }, halfMade, isWhole))) {
      note?.(
        `kept, because they are complete although their creation failed: ${halfMade.map(({ address }) => address).join(', ')}`,
      );
      planned = await runTerraform(args, { dir, env });
    }
    const said =
      halfMade.length === 0
        ? (ownErrors(planned.output) ?? planned.output)
        : `${planned.output}\n${wayOut(halfMade, env)}`;
    const fix = lockedFix(stack.name, said);
    const failure = planned.succeeded ? null : planningFailed(`planning ${stack.name} failed`, said, fix);
    const errors = failure ? planErrors(planned.output) : [];
    const isMissing = failure !== null && !existsSync(file);
    // A failed plan is reviewed with its errors. Without its file, only Quorate's errors are known to hold no secret.
    if (failure && (planned.interrupted || (isMissing && !(errors.length > 0 && errors.every(isRefusal)))))
      throw failure;
    closePlan(file);
    const json = isMissing ? NO_PLAN : parseJson(toBeReviewed(await showPlan(file, dir, env)));
    if (planned.succeeded && !destroy)
      for (const text of ownWarnings(planned.output)) note?.(planMaskOf(json).message(text));
    return {
      json,
      file,
      dir,
      env: provider.env,
      configurationFile,
      refreshed: !skipsRefresh(env),
      complaint: failure && planMaskOf(json).message(failure.message),
      errors,
      dispose,
    };
  } catch (error) {
    dispose();
    throw error;
  }
}

/** Stands in for a plan that was refused before Terraform could save it. */
const NO_PLAN = { format_version: '1.2', errored: true, planned_values: {}, resource_changes: [] };

/** Closes a plan to other users: `cdktf diff` leaves one in the stack's directory, and earlier versions of Quorate did. */
function closePlan(file: string): void {
  if (existsSync(file)) chmodSync(file, 0o600);
}

const ASKS_FOR_INIT = /\b(?:terraform|tofu)\s+init\b/;

/** What a plan would not notice: arguments that may name another backend, and settings that hide our provider. */
function concernsInit(env: NodeJS.ProcessEnv): boolean {
  return Boolean(env['TF_CLI_ARGS'] || env['TF_CLI_ARGS_init']) || mirrorObstacle(env) !== null;
}

/** Initializes the stack; upgrades providers whose constraint excludes the locked version, like `cdktf deploy`. */
async function initialize({ name, dir }: SynthesisedStack, env: NodeJS.ProcessEnv): Promise<void> {
  const args = ['init', '-input=false', '-no-color'];
  let run = await runTerraform(args, { dir, env });
  if (!run.succeeded && !run.interrupted && /\binit -upgrade\b/.test(run.output)) {
    run = await runTerraform([...args, '-upgrade'], { dir, env });
  }
  if (!run.succeeded) throw planningFailed(`initializing ${name} in ${dir} failed`, run.stateError ?? run.output);
  if (run.interrupted) throw interrupted(name);
}

function interrupted(name: string): Error {
  return planningFailed(`planning ${name} was interrupted`, '', 'Nothing was changed.');
}

function skipsRefresh(env: NodeJS.ProcessEnv): boolean {
  return ['TF_CLI_ARGS', 'TF_CLI_ARGS_plan'].some((name) => /-refresh=(?:false|0)\b/i.test(env[name] ?? ''));
}
