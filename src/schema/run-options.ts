// What a command tells the constructs and the provider, which run in other processes and so read it from variables.
import { REHEARSAL_SUFFIX } from '../protocol/index.js';

/** The options of one plan and its apply. An option that is left out is inherited from the caller's variables. */
export interface RunOptions {
  /** `--local`: stacks are synthesized as local copies, and not for their own platform. */
  readonly rehearsal?: boolean | undefined;
  /** The plan is that of `quorate deploy`: not of a destroy, nor of a review on another computer. */
  readonly deploying?: boolean | undefined;
  /** The plan is that of `quorate destroy`. Terraform begins it with an ordinary plan, which is never applied. */
  readonly destroying?: boolean | undefined;
  /** `adopt --in-place`: nodes are created alongside a running installation, and stay empty. */
  readonly inPlace?: boolean | undefined;
  /** `heal` and `compact`: the user's settings are left as they are. */
  readonly repairOnly?: boolean | undefined;
  /** `--rebuild-state`: this environment may move to new machines, because Terraform's state has lost the old ones. */
  readonly rebuildState?: string | undefined;
  /** `--allow-older`: this environment may be changed although a newer Quorate has deployed it. */
  readonly allowOlder?: string | undefined;
  /** `restore --kit`: the nodes of this environment stay empty. */
  readonly restoring?: string | undefined;
  /** Ids of the machines, with commas, whose servers the refresh did not find. The plan assumes that they were deleted. */
  readonly deletedServers?: string | undefined;
  /** `--details`: a deploy reports every step with the planner's reason. */
  readonly details?: boolean | undefined;
}

export const RUN_VARIABLES: Readonly<Record<keyof RunOptions, string>> = {
  rehearsal: 'QUORATE_REHEARSE',
  deploying: 'QUORATE_DEPLOYING',
  destroying: 'QUORATE_DESTROYING',
  inPlace: 'QUORATE_IN_PLACE',
  repairOnly: 'QUORATE_REPAIR_ONLY',
  rebuildState: 'QUORATE_REBUILD_STATE',
  allowOlder: 'QUORATE_ALLOW_OLDER',
  restoring: 'QUORATE_RESTORING',
  deletedServers: 'QUORATE_DELETED_SERVERS',
  details: 'QUORATE_DETAILS',
};

/** The variables that give these options to another process. */
export function runVariables(options: RunOptions = {}): Readonly<Record<string, string>> {
  const entries = Object.entries(RUN_VARIABLES).flatMap(([option, variable]) => {
    const value = options[option as keyof RunOptions];
    return value === undefined ? [] : [[variable, typeof value === 'string' ? value : String(Number(value))]];
  });
  return Object.fromEntries(entries);
}

/** The options that a process was given. */
export function runOptions(env: NodeJS.ProcessEnv) {
  const read = (option: keyof RunOptions) => env[RUN_VARIABLES[option]];
  return {
    rehearsal: read('rehearsal') === '1',
    deploying: read('deploying') === '1',
    destroying: read('destroying') === '1',
    inPlace: read('inPlace') === '1',
    repairOnly: read('repairOnly') === '1',
    rebuildState: read('rebuildState'),
    allowOlder: read('allowOlder'),
    restoring: read('restoring'),
    deletedServers: read('deletedServers'),
    details: read('details') === '1',
  } satisfies Required<RunOptions>;
}

/** The environment that a plan of this stack is for. A local copy must never open the real one. */
export function plannedEnvironment(stack: string, env: NodeJS.ProcessEnv, options: RunOptions = {}): string {
  return (options.rehearsal ?? runOptions(env).rehearsal) ? `${stack}${REHEARSAL_SUFFIX}` : stack;
}
