// cdktf runs Terraform itself, so a synthesis that it has started leaves a server of the shared state behind (decision 045).
import { execFileSync, spawn } from 'node:child_process';
import { chmodSync, closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { assetsDir } from '../image/index.js';
import { BACKEND_OVERRIDE } from '../schema/index.js';

/** The process of a command that runs Terraform, and not the shell or `npx` that has started it. */
const RUNS_TERRAFORM = /\/cdkt[fn](\.js)? (.* )?(deploy|apply|diff|plan|destroy|outputs?|watch)( |$)/;
/** Shells, a package manager and `tsx` stand between cdktf and the app. */
const MOST_ANCESTORS = 12;
const START_MS = 30_000;
const POLL_MS = 50;

/**
 * Serves the stack's state until the cdktf command that runs this app has ended. Does nothing without such a command, or
 * under `quorate store exec`.
 *
 * @param dir of the synthesized stack
 * @throws Error if the server does not start
 */
export function serveStateToCdktf(name: string, dir: string): void {
  if (!process.env['CDKTF_OUTDIR'] || process.env['TF_HTTP_ADDRESS']) return;
  const cdktf = cdktfProcess();
  if (cdktf === undefined) return;
  // Terraform copies the server's password into files that everybody could read.
  chmodSync(dir, 0o700);
  const logFile = path.join(dir, 'state-server.log');
  const log = openSync(logFile, 'w');
  const args = [path.join(assetsDir(), '..', 'quorate', 'main.mjs'), 'store', 'exec', name];
  spawn(process.execPath, [...args, '--for-process', `${cdktf}`, '--', path.resolve(dir)], {
    detached: true,
    stdio: ['ignore', log, log],
  }).unref();
  closeSync(log);
  const end = performance.now() + START_MS;
  while (!existsSync(path.join(dir, BACKEND_OVERRIDE))) {
    const logged = readFileSync(logFile, 'utf8');
    if (logged.includes('QRT-') || performance.now() > end)
      throw new Error(`The shared state of ${name} cannot be served. Use \`npx quorate deploy ${name}\`.\n${logged}`);
    // A synthesis cannot await anything.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  }
}

function cdktfProcess(): number | undefined {
  let pid = process.ppid;
  for (let step = 0; step < MOST_ANCESTORS && pid > 0; step += 1) {
    const { parent, command } = describe(pid);
    if (RUNS_TERRAFORM.test(command)) return pid;
    if (/\bquorate(\/main\.mjs)? /.test(command)) return undefined;
    pid = parent;
  }
  return undefined;
}

/** The parent is 0 for a process that cannot be seen. */
function describe(pid: number): { readonly parent: number; readonly command: string } {
  try {
    if (process.platform === 'linux') {
      const read = (file: string) => readFileSync(`/proc/${pid}/${file}`, 'utf8');
      return {
        parent: Number(/^PPid:\t(\d+)/m.exec(read('status'))?.[1]),
        command: read('cmdline').replaceAll('\0', ' '),
      };
    }
    const line = execFileSync('/bin/ps', ['-ww', '-o', 'ppid=', '-o', 'command=', '-p', `${pid}`], { stdio: 'pipe' });
    return { parent: Number.parseInt(`${line}`, 10), command: `${line}`.trim() };
  } catch {
    return { parent: 0, command: '' };
  }
}
