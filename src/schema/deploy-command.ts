import { deployCommand, REHEARSAL_SUFFIX } from '../protocol/index.js';

/** Variable behind `--local`. With the value 1, stacks are synthesized as local copies. */
export const LOCAL_COPY = 'QUORATE_REHEARSE';

/** Whether stacks are synthesized as local copies (`--local`), and not for their own platform. */
export function isRehearsal(env: NodeJS.ProcessEnv): boolean {
  return env[LOCAL_COPY] === '1';
}

/** Variable that `adopt --in-place` sets to 1 while it deploys. */
export const IN_PLACE = 'QUORATE_IN_PLACE';

/** Whether nodes are created alongside a running installation. They then stay empty, as with `standbyOf: 'outside'`. */
export function isInPlace(env: NodeJS.ProcessEnv): boolean {
  return env[IN_PLACE] === '1';
}

/** The environment that a plan of this stack is for. A local copy must never open the real one. */
export function plannedEnvironment(stack: string, env: NodeJS.ProcessEnv): string {
  return isRehearsal(env) ? `${stack}${REHEARSAL_SUFFIX}` : stack;
}

/**
 * The command that rehearses this environment: it deploys the same stack on machines of its own, to try something
 * first.
 */
export function rehearseCommand(environment: string): string {
  return deployCommand(environment.endsWith(REHEARSAL_SUFFIX) ? environment : `${environment}${REHEARSAL_SUFFIX}`);
}

/**
 * Variable that names the file to which the provider writes its progress, in place of the terminal. Each line begins with
 * the type of the resource that it is about, and `:PHASE` if it has one. Lines of the phase `notice` stay on the screen.
 */
export const PROGRESS_FILE = 'QUORATE_PROGRESS_FILE';

/** Variable with the id of the process that has started the provider for several runs of Terraform. */
export const SERVES_PROCESS = 'QUORATE_PROVIDER_SERVES';

/** What that process writes to the provider's standard input, as a line of JSON, once it has started an apply. */
export interface HandOver {
  /** Id of Terraform's process. */
  readonly terraform: number;
  /** What a provider that this Terraform started would inherit. */
  readonly variables: Readonly<Record<string, string>>;
}

/** Variable in which whoever starts an operation says who approved it. It is kept in the journal. */
export const APPROVED_BY = 'QUORATE_APPROVED_BY';

/** Variable that `heal` and `compact` set for the provider, which then leaves the user's settings as they are. */
export const REPAIR_ONLY = 'QUORATE_REPAIR_ONLY';

/** The one entry of a cluster's `drift` that keeps them from repeating the last deploy. */
export const UNFINISHED_DEPLOY = 'it has the configuration of a deploy that did not finish';

/**
 * Whether the provider process of a command's plan may also apply it. Not where processes cannot be followed, and not with
 * Terraform's log, which shows what a provider of its own prints.
 */
export function providerMayApply({ platform, env }: Pick<NodeJS.Process, 'platform' | 'env'>): boolean {
  return platform === 'linux' && !env['TF_LOG'];
}

/** The file in a stack's directory that leads cdktf's Terraform to the shared state. It exists only while cdktf runs. */
export const BACKEND_OVERRIDE = 'quorate_state_override.tf.json';

/** Variable that `restore --kit` sets to the environment's name while it deploys nodes that have to stay empty. */
export const RESTORING = 'QUORATE_RESTORING';
