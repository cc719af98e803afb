import { deployCommand, REHEARSAL_SUFFIX } from '../protocol/index.js';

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

/** The one entry of a cluster's `drift` that keeps `heal` and `compact` from repeating the last deploy. */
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
