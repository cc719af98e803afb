import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { readdir, readlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import type { OperatingSystem } from './operating-system.js';

/** Reads /proc, and runs no program. */
export const linux: OperatingSystem = {
  // sun_path has 108 bytes with its terminator.
  socketPathLimit: 107,
  hasLoopbackNetwork: true,
  runtimeParent: tmpdir,
  listenerCommand: (port) => `ss -ltnp 'sport = :${port}'`,
  bootId: async () => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(),
  pidNamespace: () => readlinkSync('/proc/self/ns/pid'),

  /** Field 22 of /proc/PID/stat: clock ticks since boot. */
  async startTimeOf(pid) {
    const fields = statOf(pid);
    return ['', 'Z', 'X'].includes(fields[0] ?? '') ? null : Number(fields[19]);
  },

  childrenOf: async (pid) => processesWith('status', (text) => Number(/^PPid:\t(\d+)/m.exec(text)?.[1]) === pid),
  processesEndingWith: async (end) =>
    processesWith('cmdline', (text) => text.replaceAll('\0', ' ').endsWith(`${end} `)),
  processesInGroup: async (group, text) =>
    processesWith('cmdline', (line) => line.includes(text)).filter((pid) => Number(statOf(pid)[2]) === group),

  async lockHolderOf(path) {
    // `1: POSIX  ADVISORY  WRITE 4711 08:01:1234 0 EOF`; the file's numbers are those of the underlying file system.
    const locks = textOf('/proc/locks').split('\n');
    const holders = locks.map((line) => Number(line.split(/\s+/)[4]));
    for (const pid of new Set(holders.filter((each) => each > 0))) {
      if ((await openFilesOf(pid)).includes(path)) return pid;
    }
    return null;
  },
};

/** The fields of /proc/PID/stat from the third on. The second, the command's name, may contain spaces and parentheses. */
function statOf(pid: number): readonly string[] {
  const stat = textOf(`/proc/${pid}/stat`);
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

function processesWith(file: string, matches: (text: string) => boolean): number[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name) && matches(textOf(`/proc/${name}/${file}`)))
    .map(Number);
}

async function openFilesOf(pid: number): Promise<readonly (string | null)[]> {
  const names = await readdir(`/proc/${pid}/fd`).catch(() => []);
  return await Promise.all(names.map((name) => readlink(`/proc/${pid}/fd/${name}`).catch(() => null)));
}

/** Empty when the process has ended. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
