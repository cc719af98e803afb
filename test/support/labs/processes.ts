import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import path from 'node:path';
import { isAlive, type ProcessIdentity, readLivePid } from '../../../src/lib/index.js';
import { until } from '../until.js';

/** A process as /proc shows it. */
export interface RunningProcess {
  readonly pid: number;
  readonly commandLine: string;
  readonly environment: string;
}

/** Kills the processes that the pid files in a directory name, in this order, and waits until they are gone. */
export async function killByPidFiles(dir: string, ...names: readonly string[]): Promise<void> {
  const found: ProcessIdentity[] = [];
  for (const name of names) {
    const identity = await readLivePid(path.join(dir, name));
    if (!identity) throw new Error(`${dir}/${name} names no running process`);
    process.kill(identity.pid, 'SIGKILL');
    found.push(identity);
  }
  await until(
    `${names.join(' and ')} of ${dir} are gone`,
    async () => !(await Promise.all(found.map(isAlive))).includes(true) || ALIVE,
  );
}

const ALIVE = { not: 'still alive' };

/** Suspends the process that a pid file names while `meanwhile` runs. */
export async function freezeByPidFile<T>(dir: string, name: string, meanwhile: () => Promise<T>): Promise<T> {
  const identity = await readLivePid(path.join(dir, name));
  if (!identity) throw new Error(`${dir}/${name} names no running process`);
  process.kill(identity.pid, 'SIGSTOP');
  try {
    return await meanwhile();
  } finally {
    // Another process may have killed it because it did not answer.
    if (await isAlive(identity)) process.kill(identity.pid, 'SIGCONT');
  }
}

/** Every process whose command line or working directory lies below this directory. */
export function processesBelow(dir: string): RunningProcess[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && Number(name) !== process.pid)
    .flatMap((name) => {
      try {
        const read = (file: string) => readFileSync(`/proc/${name}/${file}`, 'utf8').replaceAll('\0', ' ');
        const found = { pid: Number(name), commandLine: read('cmdline'), environment: read('environ') };
        const inside = readlinkSync(`/proc/${name}/cwd`).startsWith(dir) || found.commandLine.includes(dir);
        return inside ? [found] : [];
      } catch {
        return [];
      }
    });
}

/** Addresses below 127.0.0.0/8 on which somebody listens, as `127.x.y.z:port`. */
export function listeners(): string[] {
  return listenersOf('self');
}

/** The same in the network namespace of a process. */
export function listenersOf(pid: string): string[] {
  return readFileSync(`/proc/${pid}/net/tcp`, 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter((fields) => fields[3] === '0A')
    .map((fields) => {
      const [address = '', port = ''] = (fields[1] ?? '').split(':');
      const octets = address.match(/../g)?.toReversed() ?? [];
      return `${octets.map((octet) => Number.parseInt(octet, 16)).join('.')}:${Number.parseInt(port, 16)}`;
    });
}
