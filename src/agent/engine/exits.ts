import { type EngineExit, OUT_OF_MEMORY } from '../../protocol/index.js';

/** An exit that the agent did not ask for. Times are milliseconds since the epoch. */
export interface UnplannedExit {
  readonly pid: number;
  readonly startedAt: number;
  readonly endedAt: number;
  /** A signal such as `SIGKILL`, an exit code, or {@link OUT_OF_MEMORY}. */
  readonly cause: string | number;
}

/** How many exits a supervisor remembers. */
export const MOST_EXITS = 100;
/** An engine that fails sooner has not started. It is reported as down, with its error, for as long as that lasts. */
const STARTING_MS = 30_000;

/** Whether the engine gave up while it started, for example because its seal did not answer. */
export function isFailedStart({ cause, startedAt, endedAt }: UnplannedExit): boolean {
  return typeof cause === 'number' && cause !== 0 && endedAt - startedAt < STARTING_MS;
}

export function describeExit({ cause }: UnplannedExit): EngineExit['how'] {
  if (cause === OUT_OF_MEMORY) return cause;
  if (cause === 0) return 'stopped by another process';
  return typeof cause === 'number' ? `crashed with exit code ${cause}` : `killed by ${cause}`;
}

/**
 * Reads the lines that the engine's unit writes: process id, start and end in seconds, then `SERVICE_RESULT` and
 * `EXIT_STATUS` of systemd.exec(5).
 *
 * @param planned the processes that the agent has stopped
 */
export function unplannedExits(lines: string, planned: readonly number[]): UnplannedExit[] {
  return [...lines.matchAll(/^(\d+) (\d+) (\d+) (\S+) (\S+)$/gm)]
    .map(([, pid, started, ended, result = '', status = '']) => ({
      pid: Number(pid),
      startedAt: Number(started) * 1_000,
      endedAt: Number(ended) * 1_000,
      cause: causeOf(result, status),
    }))
    .filter(({ pid }) => !planned.includes(pid));
}

function causeOf(result: string, status: string): UnplannedExit['cause'] {
  if (result === 'oom-kill') return OUT_OF_MEMORY;
  return /^\d+$/.test(status) ? Number(status) : `SIG${status}`;
}
