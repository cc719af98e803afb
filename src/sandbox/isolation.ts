import { existsSync, readFileSync } from 'node:fs';
import { chmod, lstat, mkdir, mkdtemp, readdir, readFile, realpath, rm, statfs, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { assetsDir } from '../image/index.js';
import { endOfOutput, LogReader, readLivePid, runtimeDirectory, waitUntil, writePidFile } from '../lib/index.js';
import { DATA, ENDED, ENGINE, type Endpoint, type IsolationReport, KEYS } from '../protocol/sandbox/network.js';
import { QuorateError, sizeIn } from '../schema/index.js';
import { type Enclosure, GRACE_MS, type Shared } from './enclosure.js';
import { type IsolatedNetwork, type Opening, openNetwork } from './network/network.js';
import { sandboxRemedy } from './network/remedy.js';

/** Where the engine sees its plugins. */
export const PLUGINS = '/plugins';

const PREFIX = 'quorate-rehearse-';
/** A younger directory without a live owner may belong to a run that is just starting. */
const ABANDONED_MS = 10_000;

/**
 * Runs a binary in a chroot. A network namespace does not isolate files and unix sockets: without this, the engine
 * would append to the host's audit log, write to its syslog, and reach its databases. There is no `/proc`, whose links
 * lead outside. Arguments: root, binary, directories of plugins and keys, then those of the binary.
 *
 * Only a separate remount keeps flags such as the `nosuid` of /dev/shm, which a user namespace may not drop.
 */
const JAIL = `set -e
root=$1 program=$2 plugins=$3 keys=$4; shift 4; PATH=$PATH:/usr/sbin:/sbin
mkdir -p "$root/dev" "$root/etc" "$root/tmp" "$root/program"
read -r pid _ </proc/self/stat; echo "$pid" >"$root/../engine.pid"
folder() { mkdir -p "$root$2"; mount --rbind "$1" "$root$2"; mount -o remount,bind,ro "$root$2"; }
file() { touch "$root$2"; mount --bind "$1" "$root$2"; }
for name in /usr /bin /lib /lib64 /nix/store /etc/ssl /etc/pki /etc/ca-certificates; do
  [ ! -d $name ] || folder $name $name
done
[ -z "$plugins" ] || folder "$plugins" ${PLUGINS}
[ -z "$keys" ] || folder "$keys" ${KEYS}
for name in null urandom random; do file /dev/$name /dev/$name; done
for name in stdout stderr; do file /dev/null /dev/$name; done
cat /etc/hosts >"$root/etc/hosts" || :
file "$program" "/program/\${program##*/}"
HOME=/tmp exec chroot "$root" "/program/\${program##*/}" "$@"`;

/** The private directories of a sandbox, which exist already. */
export interface SandboxPaths {
  readonly dir: string;
  /** With a short path. */
  readonly sockets: string;
  /** These two and whatever else is deleted at the end, also if this process is killed. */
  readonly leftovers: readonly string[];
}

/** Namespaces of the local host, in which a binary sees only one directory, and reaches only the seal's key service. */
export class Isolation implements Enclosure {
  #proof: IsolationReport;
  readonly #log: LogReader;

  private constructor(
    readonly paths: SandboxPaths,
    private readonly fence: IsolatedNetwork,
  ) {
    this.#proof = fence.proof;
    this.#log = new LogReader(join(paths.dir, 'engine.log'));
  }

  /** Creates the namespaces and tests them. @throws QuorateError `QRT-FENCE` when the local host cannot have them */
  static async open(paths: SandboxPaths, seal: readonly Opening[], shared: Shared): Promise<Isolation> {
    const { dir, sockets, leftovers } = paths;
    let fence: IsolatedNetwork | undefined;
    try {
      const command = jailed(dir, await realpath('/bin/sh'), shared, ['-c', ':']);
      const program = join(assetsDir(), 'fence.mjs');
      const files = { program, sockets, leftovers: [...leftovers], home: dir, log: join(dir, 'engine.log') };
      fence = await openNetwork({ ...files, command, seal, engine: ENGINE, forbidden: [] });
      const isolation = new Isolation(paths, fence);
      let output = '';
      const ended = async () => {
        output += await isolation.output();
        return output.includes(ENDED) || undefined;
      };
      await waitUntil(ended, { deadlineMs: 60_000 });
      if (!output.includes(`${ENDED}0\n`)) throw impossible(endOfOutput(output) || 'the test did not finish');
      return isolation;
    } catch (error) {
      await fence?.close();
      await removeAll(leftovers);
      throw error;
    }
  }

  /** The root directory of binaries, as this process sees it. */
  get root(): string {
    return join(this.paths.dir, 'root');
  }

  get proof(): IsolationReport {
    return this.#proof;
  }

  get dial(): IsolatedNetwork['dial'] {
    return this.fence.dial;
  }

  /** Verifies from inside that these addresses are unreachable. @throws QuorateError `QRT-FENCE` */
  async forbid(forbidden: readonly Endpoint[]): Promise<void> {
    this.#proof = await this.fence.run({ command: [], graceMs: 0, forbidden: [...forbidden] });
  }

  /** @throws QuorateError `QRT-DISK-FULL` unless this many bytes are free */
  assertFree(bytes: number): Promise<void> {
    return assertFreeIn(this.paths.dir, bytes, 'Set TMPDIR to a directory with more disk space.');
  }

  async stop(): Promise<void> {
    await this.fence.run({ command: [], graceMs: GRACE_MS, forbidden: [] });
  }

  async clearData(): Promise<void> {
    await rm(join(this.root, DATA), { recursive: true, force: true });
    await mkdir(join(this.root, DATA), { recursive: true });
  }

  async write(path: string, content: Buffer | string): Promise<void> {
    await writeFile(join(this.root, path), content, { mode: 0o600 });
  }

  async start(program: string, shared: Shared, args: readonly string[]): Promise<void> {
    const { dir } = this.paths;
    // The engine trusts the same CAs as other Go programs of this user.
    const cas = await readFile(process.env['SSL_CERT_FILE'] ?? '').catch(() => null);
    if (cas) await this.write('/copy/cas.pem', cas);
    const variables = { ...shared.variables, ...(cas && { SSL_CERT_FILE: '/copy/cas.pem' }) };
    await this.#log.skip();
    await rm(join(dir, 'engine.pid'), { force: true });
    const command = jailed(dir, program, { ...shared, variables }, args);
    await this.fence.run({ command, graceMs: 0, forbidden: [] });
  }

  output(): Promise<string> {
    return this.#log.read();
  }

  /** Bytes of memory that the current binary uses, without mapped files such as its data; 0 when it has exited. */
  memory(): number {
    try {
      const pid = Number(readFileSync(join(this.paths.dir, 'engine.pid'), 'utf8'));
      return Number(/^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) * 1024;
    } catch {
      return 0;
    }
  }

  async close(): Promise<void> {
    await this.fence.close();
    await removeAll(this.paths.leftovers);
  }
}

function jailed(dir: string, program: string, { plugins, keys, variables }: Shared, args: readonly string[]) {
  const set = Object.entries(variables ?? {}).map(([name, value]) => `${name}=${value}`);
  const paths = [join(dir, 'root'), program, plugins ?? '', keys ?? ''];
  return ['env', ...set, 'unshare', '--mount', 'sh', '-c', JAIL, 'jail', ...paths, ...args];
}

/** @throws QuorateError `QRT-FENCE` */
function assertLinux(): void {
  if (process.platform === 'linux') return;
  throw new QuorateError(
    'QRT-FENCE',
    `the sandbox needs Linux, and this is ${process.platform}`,
    'Run this command on Linux.',
  );
}

function impossible(why: string): QuorateError {
  return new QuorateError(
    'QRT-FENCE',
    `the sandbox cannot get its own file system: ${why}`,
    `Nothing was started. ${sandboxRemedy()}`,
  );
}

export async function removeAll(paths: readonly string[]): Promise<void> {
  for (const path of paths) {
    const remove = () => rm(path, { recursive: true, force: true, maxRetries: 5 });
    await remove().catch(() => makeSearchable(path).then(remove));
  }
}

/** A file audit device creates its directories with the mode of its file, and then only root can empty them. */
async function makeSearchable(directory: string): Promise<void> {
  await chmod(directory, 0o700).catch(() => undefined);
  for (const entry of await readdir(directory, { withFileTypes: true }).catch(() => [])) {
    if (entry.isDirectory()) await makeSearchable(join(directory, entry.name));
  }
}

/** Creates an empty sandbox and removes it. @throws QuorateError `QRT-FENCE` with the remedy, where there can be none */
export async function probeSandbox(): Promise<void> {
  await (await Isolation.open(await temporaryPaths(), [], { plugins: null })).close();
}

/** Creates the directories for a sandbox outside any project. */
export async function temporaryPaths(): Promise<SandboxPaths> {
  assertLinux();
  const runtime = await runtimeDirectory();
  await Promise.all([tmpdir(), runtime].map(removeAbandoned));
  const dir = await mkdtemp(join(tmpdir(), PREFIX));
  const sockets = join(runtime, basename(dir));
  await mkdir(sockets, { mode: 0o700 });
  for (const path of [dir, sockets]) await writePidFile(join(path, 'owner.pid'));
  return { dir, sockets, leftovers: [dir, sockets] };
}

/** Deletes what earlier runs could not, for example after a power loss. */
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

/** @throws QuorateError `QRT-DISK-FULL` unless this many bytes are free for a copy in this directory */
export async function assertFreeIn(dir: string, bytes: number, fix: string): Promise<void> {
  const { bavail, bsize } = await statfs(dir);
  if (bavail * bsize >= bytes) return;
  const free = sizeIn(bavail * bsize, 'MB', Math.floor);
  throw new QuorateError('QRT-DISK-FULL', `the copy needs ${sizeIn(bytes, 'MB')}, and ${dir} has ${free}`, fix);
}
