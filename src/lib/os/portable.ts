import { spawnSync } from 'node:child_process';
import { hasCode, QuorateError } from '../../schema/index.js';
import type { OperatingSystem } from './operating-system.js';

/** The system's own programs, whatever the user's PATH has, with times in English and UTC. */
const VARIABLES = { PATH: '/usr/bin:/bin:/usr/sbin:/sbin', LC_TIME: 'C', LC_CTYPE: 'en_US.UTF-8', TZ: 'UTC0' };
const ATTEMPTS = 3;
const ANSWER_MS = 30_000;

/** Asks `ps`, `lsof` and `sysctl`, as macOS has them. */
export const portable: OperatingSystem = {
  // sun_path has 104 bytes with its terminator.
  socketPathLimit: 103,
  hasLoopbackNetwork: false,
  // TMPDIR of macOS would take half of a socket's path.
  runtimeParent: () => '/tmp',
  pidNamespace: () => 'host',

  bootId() {
    const id = ask('sysctl', ['-n', 'kern.bootsessionuuid']).trim().toLowerCase();
    if (/^[0-9a-f-]{36}$/.test(id)) return id;
    throw unanswered('sysctl', 'it does not know kern.bootsessionuuid');
  },

  /** Seconds since the epoch. macOS records them once, so setting the clock does not change them. */
  startTimeOf(pid) {
    if (isFree(pid)) return null;
    // `Ss   Mon Dec 28 07:52:24 2026`. One `-o` each: on BSD, all that follows `=` is the column's heading.
    const line = ask('ps', ['-o', 'state=', '-o', 'lstart=', '-p', String(pid)]).trim();
    if (line === '' || line.startsWith('Z')) return null;
    const started = Date.parse(`${line.replace(/^\S+\s+/, '')} UTC`);
    if (Number.isNaN(started)) throw unanswered('ps', `expected a state and a time, received "${line}"`);
    return started / 1_000;
  },

  childrenOf: (pid) => processesWith('ppid', (parent) => Number(parent) === pid),
  processesEndingWith: (end) => processesWith('command', (command) => command.endsWith(end)),

  /** macOS does not list locks, so a process counts that has the file open for writing. */
  async lockHolderOf(path) {
    // `p4711`, then `f3` and `au` for each of its descriptors: r reads, w writes, u does both.
    const processes = ask('lsof', ['-w', '-F', 'pa', '--', path]).split(/^p/m);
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

function processesWith(column: string, matches: (value: string) => boolean): number[] {
  const lines = ask('ps', ['-A', '-ww', '-o', 'pid=', '-o', `${column}=`]).split('\n');
  return lines.flatMap((line) => {
    const [, pid, value = ''] = /^\s*(\d+)\s+(.*?)\s*$/.exec(line) ?? [];
    return pid !== undefined && matches(value) ? [Number(pid)] : [];
  });
}

/**
 * The output of a program; empty when it found nothing. A failure is never taken for that, because the lock of a
 * running process would be broken. Ctrl-C also ends these programs, so they are run again.
 */
function ask(program: string, args: readonly string[]): string {
  let why = '';
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const options = { env: VARIABLES, encoding: 'utf8', timeout: ANSWER_MS, maxBuffer: 2 ** 26 } as const;
    const { status, signal, stdout, stderr, error } = spawnSync(program, args, options);
    if (status === 0 || (status === 1 && stderr === '')) return stdout;
    why = error?.message ?? signal ?? (stderr.trim() || `exit ${status}`);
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
