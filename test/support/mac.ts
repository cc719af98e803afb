import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { quotedWord } from '../../src/lib/index.js';

const PARTS = fileURLToPath(new URL('./mac/', import.meta.url));
/** The first user of a Mac, and the group `staff`. */
const [UID, GID] = [501, 20];
/** As long as `/var/folders/xx/…/T/`. */
const TMPDIR_LENGTH = 49;

/** Programs of macOS and its command line tools, and then those that an operator or a test installs. */
const PROGRAMS = [
  'awk basename bash cat chmod cp cut date dd dirname echo env false git grep gzip head hostname id kill ln ls mkdir mv',
  'perl printf pwd python3 rm scp sed sftp sleep sort ssh ssh-add ssh-agent ssh-keygen ssh-keyscan tail tar tee test',
  'touch tr true uname wc',
  'npm npx socat terraform tofu',
].flatMap((line) => line.split(' '));

/** Ends with its standard input, and so with the test. Arguments: the Mac's directory, and Node.js. */
const BOOT = `cd "$1"
ip link set lo up; ip address del 127.0.0.1/8 dev lo; ip address add 127.0.0.1/32 dev lo
mount --rbind /proc proc; mount --bind /usr/bin linux; mount --bind "$2" node
case $2 in /usr/bin/*) ;; *) mount --bind bin/node "$2" ;; esac
for hidden in /dev/shm /sys /proc; do mount -t tmpfs -o ro none $hidden; done
mount -n --bind passwd /etc/passwd
mount -n --bind sbin /usr/sbin; mount -n --bind bin /usr/bin
exec linux/unshare --user /bin/sh -c 'echo up; read -r _'`;

/** Whether there is a Mac for tests: the simulation needs root. */
export const HAS_MAC = process.platform === 'darwin' || process.getuid?.() === 0;

/** Start times must be the same for every simulated Mac of this boot. */
const BOOTED = 1_790_000_000;

/**
 * A Mac as far as Linux can simulate one. It needs root to start; its commands run without privileges, as uid 501.
 *
 * - `/proc`, `/sys` and `/dev/shm` are empty, for every program.
 * - Its only address is 127.0.0.1/32, in a network of its own. Unix sockets in the file system lead out of it.
 * - `/usr/bin` and `/usr/sbin` have only {@link PROGRAMS}: no `flock`, `setsid`, `unshare` or `ip`. `sh` is bash.
 *   `ps`, `lsof` and `sysctl` take the options of macOS (`mac/system.pl`).
 * - Node.js reports `darwin`, and rejects socket paths above 103 bytes (`mac/preload.cjs`). `TMPDIR` is as long as on
 *   macOS and behind a symbolic link, and there is no `XDG_RUNTIME_DIR`.
 *
 * The kernel, the file system and all binaries remain those of Linux. Processes outlive the command that started them.
 *
 * @example
 * const mac = await SimulatedMac.start();
 * afterAll(() => mac.stop());
 * lab.wrapper = mac.wrapper;
 */
export class SimulatedMac {
  static async start(): Promise<SimulatedMac> {
    const dir = mkdtempSync('/tmp/mac-');
    const node = realpathSync(process.execPath);
    install(dir);
    const args = ['--net', '--mount', '--propagation', 'slave', 'sh', '-ec', BOOT, 'mac', dir, node];
    const holder = spawn('unshare', args, { stdio: ['pipe', 'pipe', 'inherit'] });
    const [said] = await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit')]);
    if (String(said) !== 'up\n') throw new Error(`the simulated Mac did not start: exit ${said}`);
    writeFileSync(`/proc/${holder.pid}/uid_map`, `${UID} 0 1`);
    writeFileSync(`/proc/${holder.pid}/gid_map`, `${GID} 0 1`);
    return new SimulatedMac(dir, holder);
  }

  /** Runs the command that follows it on this Mac, in the same working directory. */
  readonly wrapper: readonly string[];
  /** Path of its network namespace. */
  readonly network: string;

  private constructor(
    private readonly dir: string,
    private readonly holder: ChildProcess,
  ) {
    const temporary = `${join(dir, 'var', 'T').padEnd(TMPDIR_LENGTH - 1, 'T')}/`;
    mkdirSync(temporary, { mode: 0o700 });
    this.network = `/proc/${holder.pid}/ns/net`;
    const enter = `unset XDG_RUNTIME_DIR; export TMPDIR=${temporary}
exec nsenter --target ${holder.pid} --net --mount --user --preserve-credentials --wdns="$(pwd -P)" "$@"`;
    this.wrapper = ['/bin/sh', '-c', enter, 'mac'];
  }

  /** End what was started on it first. */
  async stop(): Promise<void> {
    if (this.holder.exitCode === null && this.holder.signalCode === null) {
      this.holder.stdin?.end();
      await once(this.holder, 'exit');
    }
    rmSync(this.dir, { recursive: true, force: true });
  }
}

/** Fills the directories that replace `/usr/bin` and `/usr/sbin`. */
function install(dir: string): void {
  for (const name of ['bin', 'sbin', 'linux', 'proc', 'private']) mkdirSync(join(dir, name));
  symlinkSync('private', join(dir, 'var'));
  writeFileSync(join(dir, 'node'), '');
  // ssh does not run for a user without an entry.
  writeFileSync(join(dir, 'passwd'), `operator:x:${UID}:${GID}::/Users/operator:/bin/sh\n`);
  const offer = (name: string, as = name) => {
    if (!existsSync(`/usr/bin/${name}`)) return;
    const real = realpathSync(`/usr/bin/${name}`);
    symlinkSync(real.startsWith('/usr/bin/') ? join(dir, 'linux', basename(real)) : real, join(dir, 'bin', as));
  };
  for (const name of PROGRAMS) offer(name);
  offer('bash', 'sh');

  const system = readFileSync(join(PARTS, 'system.pl'), 'utf8')
    .replace('@PROC@', join(dir, 'proc'))
    .replace('@BOOTED@', String(BOOTED));
  for (const name of ['bin/ps', 'sbin/lsof', 'sbin/sysctl']) writeFileSync(join(dir, name), system, { mode: 0o755 });

  const esbuild = createRequire(import.meta.url).resolve(`@esbuild/linux-${process.arch}/bin/esbuild`);
  const node = `#!/bin/sh
export MAC_NODE=/usr/bin/node ESBUILD_BINARY_PATH=${quotedWord(esbuild)}
exec ${dir}/node --require ${quotedWord(join(PARTS, 'preload.cjs'))} "$@"
`;
  writeFileSync(join(dir, 'bin', 'node'), node, { mode: 0o755 });
}
