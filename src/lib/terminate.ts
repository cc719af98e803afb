import { hasCode, QuorateError } from '../protocol/index.js';
import { readLivePid, readPidFile } from './pid-file.js';
import { isAlive, orphansOf, type ProcessIdentity } from './process-identity.js';
import { waitUntil } from './wait-until.js';

/** How a process is ended. */
export interface TerminateOptions {
  /** Milliseconds between SIGTERM and SIGKILL; with 0 there is no SIGTERM. */
  readonly graceMs: number;
  /** Stops waiting at once. Signals that were already sent remain sent; another call continues. */
  readonly signal?: AbortSignal | undefined;
}

/** `not-running`: the process had already ended. `terminated`: SIGTERM ended it. `killed`: SIGKILL did. */
export type Termination = 'not-running' | 'terminated' | 'killed';

const KILL_DEADLINE_MS = 5_000;

/**
 * Ends the process that a pid file names: SIGTERM, the grace period, SIGKILL. Another process that got the same
 * pid is never touched. The pid file stays.
 *
 * @throws QuorateError `QRT-PROCESS-STUCK` when even SIGKILL does not end it, or when it is not ours to signal.
 */
export async function terminate(pidFile: string, { graceMs, signal }: TerminateOptions): Promise<Termination> {
  const identity = await readLivePid(pidFile);
  return identity === null ? 'not-running' : terminateProcess(identity, { graceMs, signal });
}

/** Like {@link terminate}, and then kills the plugins that the engine has left behind, now or when it was killed earlier. */
export async function terminateEngine(pidFile: string, options: TerminateOptions): Promise<void> {
  const engine = await readPidFile(pidFile);
  if (engine === null) return;
  await terminateProcess(engine, options);
  for (const plugin of await orphansOf(engine, '/plugins/')) await terminateProcess(plugin, { ...options, graceMs: 0 });
}

/** Like {@link terminate}, for a process that the caller has identified. */
export async function terminateProcess(
  identity: ProcessIdentity,
  { graceMs, signal }: TerminateOptions,
): Promise<Termination> {
  if (!(await isAlive(identity))) return 'not-running';
  const gone = async () => ((await isAlive(identity)) ? undefined : true);

  if (graceMs > 0) {
    await send(identity, 'SIGTERM');
    if (await waitUntil(gone, { deadlineMs: graceMs, signal })) return 'terminated';
  }
  await send(identity, 'SIGKILL');
  if (await waitUntil(gone, { deadlineMs: KILL_DEADLINE_MS, signal })) return 'killed';
  throw new QuorateError(
    'QRT-PROCESS-STUCK',
    `process ${identity.pid} was still there ${KILL_DEADLINE_MS / 1000} s after SIGKILL`,
    'A process that ignores SIGKILL waits for the kernel, mostly for a disk: look at `ps -o stat,wchan -p PID`, then try again.',
  );
}

async function send(identity: ProcessIdentity, name: NodeJS.Signals): Promise<void> {
  if (!(await isAlive(identity))) return;
  try {
    process.kill(identity.pid, name);
  } catch (error) {
    if (hasCode(error, 'ESRCH')) return;
    throw new QuorateError(
      'QRT-PROCESS-STUCK',
      `process ${identity.pid} cannot be sent ${name}: it belongs to another user`,
      'Run the command again as the user who started the environment.',
      { cause: error },
    );
  }
}

/** Signals the process group of a child of this process, unless the group has already ended. */
export function signalGroup(pid: number, name: NodeJS.Signals): void {
  try {
    process.kill(-pid, name);
  } catch (error) {
    if (!hasCode(error, 'ESRCH')) throw error;
  }
}
