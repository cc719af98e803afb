import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { onTestFinished } from 'vitest';
import type { MachineSpec } from '../../../src/drivers/index.js';
import { bundled } from '../lib/bundled.js';

const SCRIPT = new URL('create-machine.ts', import.meta.url);

/** Creates a machine in another process, as the provider of another deploy would. */
export function createElsewhere(root: string, spec: MachineSpec) {
  const child = spawn(process.execPath, [bundled(SCRIPT), root, JSON.stringify(spec)]);
  onTestFinished(() => void child.kill('SIGKILL'));
  return {
    child,
    /** Resolves with the record once the machine is there. */
    created: firstLine(child),
    /** Kills the process in a way that it cannot handle. */
    async kill(): Promise<void> {
      const ended = once(child, 'exit');
      child.kill('SIGKILL');
      await ended;
    },
  };
}

function firstLine(child: ChildProcess): Promise<string> {
  let errors = '';
  child.stderr?.on('data', (chunk) => {
    errors += chunk;
  });
  const line = new Promise<string>((resolve, reject) => {
    child.stdout?.once('data', (chunk) => resolve(String(chunk)));
    child.once('exit', (code, signal) => reject(new Error(`the creator ended (${code ?? signal}): ${errors}`)));
  });
  line.catch(() => {});
  return line;
}
