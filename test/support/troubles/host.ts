import { once } from 'node:events';
import { existsSync, mkdtempSync, renameSync, rmSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import path from 'node:path';
import { execa } from 'execa';
import { PORTS } from '../../../src/schema/index.js';

const DIRS = ['/usr/sbin', '/usr/bin', '/sbin', '/bin'];
const run = execa({ env: { PATH: DIRS.join(':') } });
const mayRun = (...programs: readonly string[]) =>
  process.getuid?.() === 0 && programs.every((name) => DIRS.some((dir) => existsSync(path.join(dir, name))));

export const HAS_FIREWALL = mayRun('nft');
export const HAS_VOLUMES = mayRun('mount');
export const HAS_DISKS = mayRun('mkfs.ext4', 'fsfreeze') && existsSync('/dev/loop-control');

/** Ends a fault. */
export type Undo = () => Promise<void>;

/** Listens on the cluster port of a node whose engine is not running. */
export async function takeClusterPort(address: string): Promise<Undo> {
  const server = createServer((socket) => socket.destroy()).listen(PORTS.cluster, address);
  await once(server, 'listening');
  return async () => void (await once(server.close(), 'close'));
}

/** Drops the packets to and from the cluster port of one node of a lab. */
export function blockClusterPort(address: string): Promise<Undo> {
  if (!/^127(\.\d+){3}$/.test(address)) throw new Error(`${address} is not the loopback address of a node`);
  const table = `quorate_test_${address.replaceAll('.', '_')}`;
  const rules = `table ip ${table} { chain out { type filter hook output priority 0;
    ip daddr ${address} tcp dport ${PORTS.cluster} drop; ip saddr ${address} tcp sport ${PORTS.cluster} drop; }; }`;
  return hold('nft "$2"', 'nft delete table ip "$1"', table, rules);
}

/**
 * Drops all packets between the engine of one node of a lab and the cluster ports of the others, in both directions. Its
 * own connections come from 127.0.0.1: they are known by their ports, and later ones by a control group.
 */
export async function isolateEngine(address: string, pid: number): Promise<Undo> {
  const unblock = await blockClusterPort(address);
  const [table, root] = [`quorate_test_${pid}`, existsSync('/sys/fs/cgroup/unified') ? 'unified/' : ''];
  const script = `group=/sys/fs/cgroup/${root}$1; home=/sys/fs/cgroup/${root}$(sed -n 's/^0:://p' /proc/$2/cgroup)
    mkdir "$group" && echo "$2" > "$group/cgroup.procs" &&
    ports=$(ss -Htnp 'dport = :${PORTS.cluster}' | awk -v own="pid=$2," 'index($0, own) { sub(/.*:/, "", $4); printf ", %s", $4 }') &&
    nft "table ip $1 { chain out { type filter hook output priority 0;
      ip daddr 127.0.0.0/8 tcp dport ${PORTS.cluster} socket cgroupv2 level 1 \\"${root}$1\\" drop;
      ip daddr 127.0.0.0/8 tcp dport ${PORTS.cluster} tcp sport { 0$ports } drop; }; }"`;
  const release = await hold(
    script,
    'nft delete table ip "$1"; echo "$2" > "$home/cgroup.procs"; rmdir "$group"',
    table,
    `${pid}`,
  );
  return async () => void (await Promise.all([unblock(), release()]));
}

/** Mounts a small file system without free space, with one empty file. */
export function fullVolume(dir: string, file: string): Promise<Undo> {
  const fill =
    'mount -t tmpfs -o size=16k none "$1" && : > "$1/$2" && { cat /dev/zero > "$1/fill" 2>/dev/null; true; }';
  return hold(fill, 'umount -l "$1"', dir, file);
}

/** A file system in a file, mounted over a directory, with that directory's content. */
export class OwnDisk {
  /** @param dir in which no program runs. @param scratch another directory of the same file system */
  static async under(dir: string, scratch: string): Promise<OwnDisk> {
    const location = mkdtempSync(path.join(scratch, 'disk-'));
    const image = path.join(location, 'image');
    await run('mkfs.ext4', ['-q', '-d', dir, image, '8G']);
    return new OwnDisk(
      dir,
      location,
      await hold('mount -o loop "$2" "$1" && chmod 700 "$1"', 'umount -l "$1"', dir, image),
    );
  }

  private constructor(
    private readonly dir: string,
    private readonly location: string,
    private readonly unmount: Undo,
  ) {}

  /** Makes every write wait. */
  freeze(): Promise<Undo> {
    // fsfreeze takes any directory, and would freeze the computer's own file system.
    if (statSync(this.dir).dev === statSync(path.dirname(this.dir)).dev) throw new Error(`${this.dir} is not mounted`);
    return hold('fsfreeze --freeze "$1"', 'fsfreeze --unfreeze "$1"', this.dir);
  }

  /** Makes it an ordinary directory again, with the content that it has now. */
  async remove(): Promise<void> {
    const copy = path.join(this.location, 'copy');
    await run('cp', ['-a', this.dir, copy]);
    await this.unmount();
    rmSync(this.dir, { recursive: true });
    renameSync(copy, this.dir);
    rmSync(this.location, { recursive: true });
  }
}

/** Runs `begin` in a shell that runs `end` when its input closes: a test that is killed leaves no fault behind. */
export async function hold(begin: string, end: string, ...args: readonly string[]): Promise<Undo> {
  const script = `trap '' PIPE; ${begin} || exit; echo; read -r _; ${end}`;
  const shell = run('sh', ['-c', script, 'sh', ...args], { detached: true, cleanup: false, cwd: '/' });
  await Promise.race([once(shell.stdout, 'data'), shell]);
  return async () => {
    shell.stdin.end();
    await shell;
  };
}
