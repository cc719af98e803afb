/** Suffix of an environment in which the deploy of another stack is rehearsed. */
export const REHEARSAL_SUFFIX = '-rehearsal';

/** The command that deploys this environment. For a rehearsal it names the stack that is rehearsed. */
export function deployCommand(environment: string): string {
  return commandOf('quorate deploy', environment);
}

/** The command that destroys this environment. */
export function destroyCommand(environment: string): string {
  return commandOf('quorate destroy', environment);
}

function commandOf(command: string, environment: string): string {
  if (!environment.endsWith(REHEARSAL_SUFFIX)) return `npx ${command} ${environment}`;
  return `npx ${command} ${environment.slice(0, -REHEARSAL_SUFFIX.length)} --local`;
}
