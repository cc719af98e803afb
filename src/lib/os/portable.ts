import { type ExecFileException, execFile } from 'node:child_process';
import { hasCode, QuorateError } from '../../protocol/index.js';
import type { OperatingSystem } from './operating-system.js';

/** The system's own programs, whatever the user's PATH has, with times in English and UTC. */
const VARIABLES = { PATH: '/usr/bin:/bin:/usr/sbin:/sbin', LC_TIME: 'C', LC_CTYPE: 'en_US.UTF-8', TZ: 'UTC0' };
const ATTEMPTS = 3;
const ANSWER_MS = 30_000;

/** Asks `ps`, `lsof` and `sysctl`, as macOS has them. Never synchronously: requests in flight would time out meanwhile. */
export const portable: OperatingSystem = {
  // sun_path has 104 bytes with its terminator.
  socketPathLimit: 103,
  hasLoopbackNetwork: false,
  // TMPDIR of macOS would take half of a socket's path.
  runtimeParent: () => '/tmp',
  listenerCommand: (port) => `lsof -nP -iTCP:${port} -sTCP:LISTEN`,
  pidNamespace: () => 'host',

  async bootId() {
    const id = (await ask('sysctl', ['-n', 'kern.bootsessionuuid'])).trim().toLowerCase();
    if (/^[0-9a-f-]{36}$/.test(id)) return id;
    throw unanswered('sysctl', 'it does not know kern.bootsessionuuid');
  },

  /** Seconds since the epoch. macOS records them once, so setting the clock does not change them. */
  async startTimeOf(pid) {
    if (isFree(pid)) return null;
    // `Ss   Mon Dec 28 07:52:24 2026`. One `-o` each: on BSD, all that follows `=` is the column's heading.
    const line = (await ask('ps', ['-o', 'state=', '-o', 'lstart=', '-p', String(pid)])).trim();
    if (line === '' || line.startsWith('Z')) return null;
    const started = Date.parse(`${line.replace(/^\S+\s+/, '')} UTC`);
    if (Number.isNaN(started)) throw unanswered('ps', `expected a state and a time, received "${line}"`);
    return started / 1_000;
  },

  childrenOf: (pid) => processesWith(['ppid'], (parent) => Number(parent) === pid),
  processesEndingWith: (end) => processesWith(['command'], (command) => command.endsWith(end)),
  processesInGroup: (group, text) =>
    processesWith(['pgid', 'command'], (line) => Number.parseInt(line, 10) === group && line.includes(text)),

  /** macOS does not list locks, so a process counts that has the file open for writing. */
  async lockHolderOf(path) {
    // `p4711`, then `f3` and `au` for each of its descriptors: r reads, w writes, u does both.
    const processes = (await ask('lsof', ['-w', '-F', 'pa', '--', path])).split(/^p/m);
    const writer = processes.find((fields) => /^a[wu]$/m.test(fields));
    return writer === undefined ? null : Number.parseInt(writer, 10);
  },
};

function isFree(pid: number): boolean {
  try {
    return !process.kill(pid, 0);
  } catch (error) {
    return !hasCode(error, 'EPERM');
  }
}

async function processesWith(columns: readonly string[], matches: (values: string) => boolean): Promise<number[]> {
  const lines = (
    await ask('ps', ['-A', '-ww', '-o', 'pid=', ...columns.flatMap((column) => ['-o', `${column}=`])])
  ).split('\n');
  return lines.flatMap((line) => {
    const [, pid, value = ''] = /^\s*(\d+)\s+(.*?)\s*$/.exec(line) ?? [];
    return pid !== undefined && matches(value) ? [Number(pid)] : [];
  });
}

/**
 * The output of a program; empty when it found nothing. A failure is never taken for that, because the lock of a
 * running process would be broken. Ctrl-C also ends these programs, so they are run again.
 */
async function ask(program: string, args: readonly string[]): Promise<string> {
  let why = '';
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const options = { env: VARIABLES, encoding: 'utf8', timeout: ANSWER_MS, maxBuffer: 2 ** 26 } as const;
    const [error, stdout, stderr] = await new Promise<[ExecFileException | null, string, string]>((resolve) => {
      execFile(program, args, options, (...result) => resolve(result));
    });
    if (error === null || (error.code === 1 && stderr === '')) return stdout;
    why = error.signal ?? (stderr.trim() || error.message.trim());
  }
  throw unanswered(program, why);
}

function unanswered(program: string, why: string): QuorateError {
  return new QuorateError(
    'QRT-PLATFORM',
    `${program} failed on this ${process.platform} host: ${why}`,
    `Quorate runs on Linux and macOS. On macOS, run it outside of sandboxes that deny \`${program}\`.`,
  );
}
