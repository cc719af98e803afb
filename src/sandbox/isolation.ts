import { existsSync, readFileSync } from 'node:fs';
import { lstat, mkdir, mkdtemp, open, readdir, realpath, rm, statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { assetsFolder } from '../image/index.js';
import { endOfOutput, readLivePid, runtimeDirectory, waitUntil, writePidFile } from '../lib/index.js';
import { PLUGINS } from '../operations/rehearse/server-settings.js';
import { PORTS, QuorateError } from '../schema/index.js';
import { type Fence, openFence } from './network/network.js';
import { ENDED, type Endpoint, type FenceProof } from './network/protocol.js';

/** Where the copy listens inside the fence. A transit server on this computer is unlikely to have the same address. */
export const COPY: Endpoint = { address: '127.255.0.1', port: PORTS.api };

const PREFIX = 'quorate-rehearse-';
/** An active engine ends within seconds. */
const GRACE_MS = 30_000;
/** A younger folder without a live owner may belong to a run that is just starting. */
const ABANDONED_MS = 10_000;

/**
 * Runs a program in a root folder of its own. A network namespace does not hold back files and unix sockets: without this,
 * the copy would append to the audit log of this computer, write to its syslog, and reach its databases. There is no
 * `/proc`, whose links lead outside. Arguments: root, program, folder of plugins, then those of the program.
 */
const JAIL = `set -e
root=$1 program=$2 plugins=$3; shift 3; PATH=$PATH:/usr/sbin:/sbin
mkdir -p "$root/dev" "$root/etc" "$root/tmp" "$root/program"
read -r pid _ </proc/self/stat; echo "$pid" >"$root/../engine.pid"
folder() { mkdir -p "$root$2"; mount --rbind -o ro "$1" "$root$2"; }
file() { touch "$root$2"; mount --bind "$1" "$root$2"; }
for name in /usr /bin /lib /lib64 /nix/store /etc/ssl /etc/pki /etc/ca-certificates; do
  [ ! -d $name ] || folder $name $name
done
[ -z "$plugins" ] || folder "$plugins" ${PLUGINS}
for name in null urandom random; do file /dev/$name /dev/$name; done
for name in stdout stderr; do file /dev/null /dev/$name; done
cat /etc/hosts >"$root/etc/hosts" || :
file "$program" "/program/\${program##*/}"
HOME=/tmp exec chroot "$root" "/program/\${program##*/}" "$@"`;

/** A temporary folder, and a fence in which programs see only that folder and reach only the seal's key service. */
export class Enclosure {
  #proof: FenceProof;
  /** Where the output of the present program begins in the log. */
  #since = 0;

  private constructor(
    readonly folder: string,
    private readonly leftovers: readonly string[],
    private readonly fence: Fence,
    private readonly plugins: string,
  ) {
    this.#proof = fence.proof;
  }

  /**
   * Makes the enclosure and tries it. From then on the fence deletes the folder if this process is killed.
   *
   * @throws QuorateError `QRT-FENCE` when this computer cannot have one
   */
  static async open(seal: readonly Endpoint[], plugins: string | null): Promise<Enclosure> {
    if (process.platform !== 'linux')
      throw impossible(`it needs the namespaces of Linux, and this is ${process.platform}`);
    const runtime = await runtimeDirectory();
    await Promise.all([tmpdir(), runtime].map(removeAbandoned));
    const folder = await mkdtemp(join(tmpdir(), PREFIX));
    const sockets = join(runtime, basename(folder));
    const leftovers = [folder, sockets];
    let fence: Fence | undefined;
    try {
      await mkdir(sockets, { mode: 0o700 });
      for (const path of leftovers) await writePidFile(join(path, 'owner.pid'));
      const command = jailed(folder, await realpath('/bin/sh'), plugins ?? '', ['-c', ':']);
      const program = join(assetsFolder(), 'fence.mjs');
      const files = { program, sockets, leftovers, home: folder, log: join(folder, 'engine.log') };
      fence = await openFence({ ...files, command, seal, engine: COPY, forbidden: [] });
      const enclosure = new Enclosure(folder, leftovers, fence, plugins ?? '');
      const said = () => enclosure.output().then((text) => (text.includes(ENDED) ? text : undefined));
      const output = (await waitUntil(said, { deadlineMs: 60_000 })) ?? 'it did not end';
      if (!output.includes(`${ENDED}0\n`)) throw impossible(endOfOutput(output));
      return enclosure;
    } catch (error) {
      await fence?.close();
      await removeAll(leftovers);
      throw error;
    }
  }

  /** The root folder of programs, as this process sees it. */
  get root(): string {
    return join(this.folder, 'root');
  }

  get proof(): FenceProof {
    return this.#proof;
  }

  get dial(): Fence['dial'] {
    return this.fence.dial;
  }

  /** Verifies from inside that these addresses cannot be reached. @throws QuorateError `QRT-FENCE` */
  async forbid(forbidden: readonly Endpoint[]): Promise<void> {
    this.#proof = await this.fence.run({ command: [], graceMs: 0, forbidden: [...forbidden] });
  }

  /** @throws QuorateError `QRT-DISK-FULL` unless the folder has room for this many bytes */
  async assertRoom(bytes: number): Promise<void> {
    const { bavail, bsize } = await statfs(this.folder);
    if (bavail * bsize >= bytes) return;
    throw new QuorateError(
      'QRT-DISK-FULL',
      `the copy needs ${Math.ceil(bytes / 1e6)} MB, and ${tmpdir()} has ${Math.floor((bavail * bsize) / 1e6)} MB`,
      'Set TMPDIR to a folder with more room.',
    );
  }

  /** Asks the running program to end, and waits for that. */
  async stop(): Promise<void> {
    await this.fence.run({ command: [], graceMs: GRACE_MS, forbidden: [] });
  }

  /** Starts a program after {@link stop}. */
  async start(program: string, args: readonly string[]): Promise<void> {
    this.#since = (await lstat(join(this.folder, 'engine.log'))).size;
    await rm(join(this.folder, 'engine.pid'), { force: true });
    await this.fence.run({ command: jailed(this.folder, program, this.plugins, args), graceMs: 0, forbidden: [] });
  }

  /** What the present program has printed since the last call. */
  async output(): Promise<string> {
    const log = await open(join(this.folder, 'engine.log'));
    const bytes = Buffer.concat(await log.createReadStream({ start: this.#since }).toArray());
    const lines = bytes.subarray(0, bytes.lastIndexOf('\n') + 1);
    this.#since += lines.length;
    return lines.toString('utf8');
  }

  /** Bytes of memory that the present program uses, without mapped files such as its data; 0 when it has ended. */
  memory(): number {
    try {
      const pid = Number(readFileSync(join(this.folder, 'engine.pid'), 'utf8'));
      return Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) * 1024;
    } catch {
      return 0;
    }
  }

  /** Ends all programs and deletes all files. */
  async close(): Promise<void> {
    await this.fence.close();
    await removeAll(this.leftovers);
  }
}

function jailed(folder: string, program: string, plugins: string, args: readonly string[]): string[] {
  return ['unshare', '--mount', 'sh', '-c', JAIL, 'jail', join(folder, 'root'), program, plugins, ...args];
}

function impossible(why: string): QuorateError {
  return new QuorateError(
    'QRT-FENCE',
    `the copy cannot get a file system of its own: ${why}`,
    'Nothing was started. Run it on Linux, as root or where unprivileged user namespaces are allowed, with `unshare`, `mount` and `chroot`. A container needs the capability SYS_ADMIN.',
  );
}

async function removeAll(paths: readonly string[]): Promise<void> {
  for (const path of paths) await rm(path, { recursive: true, force: true, maxRetries: 5 });
}

/** Deletes what is left of runs whose fence could not do so, as after a loss of power. */
async function removeAbandoned(parent: string): Promise<void> {
  for (const name of (await readdir(parent)).filter((one) => one.startsWith(PREFIX))) {
    const path = join(parent, name);
    const found = await lstat(path).catch(() => null);
    if (!found?.isDirectory() || found.uid !== process.getuid?.()) continue;
    const owner = join(path, 'owner.pid');
    const isStarting = !existsSync(owner) && Date.now() - found.mtimeMs < ABANDONED_MS;
    if (!isStarting && (await readLivePid(owner)) === null) await removeAll([path]);
  }
}
