import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { type LockHolder, withFileLock } from './file-lock.js';
import { readLivePid, writePidFile } from './pid-file.js';
import type { ProcessIdentity } from './process-identity.js';

/** A process that outlives the one that starts it. All paths are absolute. */
export interface DetachedProcess {
  readonly command: string;
  readonly args: readonly string[];
  readonly cwd: string;
  /** The whole environment of the process: nothing is inherited. See {@link minimalEnvironment}. */
  readonly env: Readonly<Record<string, string>>;
  /** Appended to; may be the same file as `stderrFile`. */
  readonly stdoutFile: string;
  readonly stderrFile: string;
  readonly pidFile: string;
}

const PATIENCE_MS = 60_000;

/**
 * The child becomes the command, with the same pid and start time, only after its pid file is written. If the parent is
 * killed before that, the pipe closes and the child ends: no process runs that nobody can find again.
 */
const LAUNCHER = 'umask 077; read -r recorded && exec "$@" </dev/null';

/**
 * Starts a process in a session of its own, with its output in files, so that it survives this process, Terraform and
 * Ctrl-C. Its files are private to its user (umask 077). Resolves once the pid file is written. If the pid file names a
 * process that already runs, no second one is started and that one is returned.
 */
export function spawnDetached(spec: DetachedProcess): Promise<ProcessIdentity> {
  const lock = `${spec.pidFile}.lock`;
  const onWait = (holder: LockHolder | undefined, waitedMs: number) => {
    if (waitedMs > PATIENCE_MS) throw new Error(`process ${holder?.pid} does not release ${lock}`);
  };
  return withFileLock(lock, { onWait, pollMs: 50 }, async () => (await readLivePid(spec.pidFile)) ?? launch(spec));
}

async function launch(spec: DetachedProcess): Promise<ProcessIdentity> {
  const stdout = await open(spec.stdoutFile, 'a', 0o600);
  const stderr = await open(spec.stderrFile, 'a', 0o600);
  let child: ChildProcess | undefined;
  try {
    child = spawn('/bin/sh', ['-c', LAUNCHER, 'sh', spec.command, ...spec.args], {
      cwd: spec.cwd,
      env: { ...spec.env },
      detached: true,
      stdio: ['pipe', stdout.fd, stderr.fd],
    });
    await once(child, 'spawn');
    child.unref();
    const identity = await writePidFile(spec.pidFile, child.pid);
    // If the child was killed meanwhile, the caller learns it from the pid file.
    const gate = child.stdin?.on('error', () => undefined);
    await new Promise((written) => gate?.write('\n', written));
    return identity;
  } finally {
    child?.stdin?.destroy();
    await Promise.all([stdout.close(), stderr.close()]);
  }
}

/**
 * The variables that a detached process inherits: those by which it finds programs and the runtime directory. All
 * others are left out, above all credentials.
 */
export function minimalEnvironment(from: NodeJS.ProcessEnv = process.env): Record<string, string> {
  const names = ['PATH', 'HOME', 'TMPDIR', 'XDG_RUNTIME_DIR'];
  return Object.fromEntries(names.flatMap((name) => (from[name] === undefined ? [] : [[name, from[name]]])));
}
