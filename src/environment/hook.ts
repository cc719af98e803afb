import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { ClusterAccess } from '../cluster/index.js';
import { signalGroup } from '../lib/index.js';
import { maskShapes } from '../schema/index.js';

/** Environment variables that hooks inherit. Every other variable of the deploy may hold a secret. */
const PASSED_ON = ['PATH', 'HOME', 'USER', 'LANG', 'TZ', 'TMPDIR', 'XDG_RUNTIME_DIR', 'XDG_CACHE_HOME'];
/** Time between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000;

/**
 * Runs hooks in this directory, each in a process group of its own, so that its child processes can be ended with it. Its
 * output is shown and not kept.
 */
export function hookRunner(dir: string): ClusterAccess['runHook'] {
  return async (hook, variables, { signal, progress }) => {
    const [file = '', ...args] = hook.command;
    const env = { ...passedOn(), ...variables };
    const child = spawn(file, args, { cwd: dir, env, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
    for (const output of [child.stdout, child.stderr]) {
      createInterface({ input: output }).on('line', (line) => progress(`hook: ${maskShapes(line)}`));
    }
    let late = false;
    const end = () => terminateGroup(child.pid);
    const timer = setTimeout(() => {
      late = true;
      end();
    }, hook.timeout * 1000);
    signal.addEventListener('abort', end, { once: true });
    try {
      const ended = await endOf(child);
      return late ? `it did not finish within ${hook.timeout} s` : ended;
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
    }
  };
}

function endOf(child: ReturnType<typeof spawn>): Promise<string | null> {
  return new Promise((resolve) => {
    child.once('error', (error) => resolve(`it could not be started: ${error.message}`));
    child.once('exit', (code, killed) => {
      if (code === 0) return resolve(null);
      resolve(killed === null ? `it exited with ${code}` : `it was killed by ${killed}`);
    });
  });
}

function passedOn(): Record<string, string> {
  return Object.fromEntries(
    PASSED_ON.flatMap((name) => (process.env[name] === undefined ? [] : [[name, process.env[name]]])),
  );
}

function terminateGroup(pid: number | undefined): void {
  if (pid === undefined) return;
  signalGroup(pid, 'SIGTERM');
  setTimeout(() => signalGroup(pid, 'SIGKILL'), GRACE_MS).unref();
}
