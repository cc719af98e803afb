/** A command that checks the new nodes of a rollout. It runs on the deploying host, in the project's directory. */
export interface RolloutHookProps {
  /**
   * Program and arguments. They are not passed through a shell. If a deploy is interrupted, the command may run a
   * second time. It gets the variables `QUORATE_ENVIRONMENT`, `QUORATE_ENGINE`, `QUORATE_VERSION`, `QUORATE_NODES`,
   * `QUORATE_BALANCER` and `QUORATE_PORT`, and from the deploy's environment only what programs need to run (`PATH`,
   * `HOME` …). The command is stored in the Terraform configuration, so do not put secrets into it.
   */
  readonly command: readonly string[];
  /**
   * Seconds after which the command is terminated and counts as failed, 1 to 3600.
   * @default 300
   */
  readonly timeoutSeconds?: number;
}

/** @throws Error when the command is empty or the timeout is out of its range. */
export function hookOf({ command, timeoutSeconds = 300 }: RolloutHookProps): { command: string[]; timeout: number } {
  if ((command[0] ?? '') === '') {
    throw new Error("A hook's command needs an executable, expected for example ['./check.sh'], received an empty one");
  }
  if (!Number.isInteger(timeoutSeconds) || timeoutSeconds < 1 || timeoutSeconds > 3600) {
    throw new Error(`A hook's timeoutSeconds is a whole number from 1 to 3600, received ${timeoutSeconds}`);
  }
  return { command: [...command], timeout: timeoutSeconds };
}
