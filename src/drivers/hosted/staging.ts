import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { hasCode, listenerOf, sizeIn } from '../../schema/index.js';
import type { HostShell } from './shell.js';

/** `has FILE SHA256`. OpenSSL uses the processor's SHA instructions, and is five times as fast as Debian's coreutils. */
export const HAS = `has() { [ "$({ openssl dgst -sha256 -r "$1" || sha256sum "$1"; } 2>/dev/null | cut -c 1-64)" = "$2" ]; }`;

const BLOCK_BYTES = 1 << 20;
const PROGRESS_MS = 2_000;
const RETRY_MS = 1_000;
/** For how long after its last progress a broken upload is resumed. */
const PATIENCE_MS = 60_000;
const NOBODY = 65_534;
const LISTENING = 'quorate-listens';

/** The gzip-compressed copy of a file, on the workstation. */
export interface Archive {
  /** The file's name in its image. */
  readonly file: string;
  readonly path: string;
  readonly bytes: number;
  /** Of the compressed bytes. */
  readonly sha256: string;
}

/** A file of an image. */
export interface ImageFile {
  /** Relative to the image. */
  readonly file: string;
  readonly sha256: string;
  readonly mode: number;
  /** Only called if the server has no such file yet. */
  readonly compressed: () => Promise<Archive>;
}

/** Servers that take longer for these archives, about 1 MB/s, are better served by the workstation. */
const secondsFor = (archives: readonly Archive[]) =>
  30 + Math.ceil(archives.reduce((sum, { bytes }) => sum + bytes, 0) / 1e6);

/** A directory in which a node that has not started collects archives, from the workstation or from another server. */
export class Staging {
  constructor(
    private readonly shell: HostShell,
    readonly dir: string,
    /** The node's address. Its ports are still unused, and other members can reach them. */
    private readonly address: string,
    private readonly progress: (line: string) => void,
  ) {}

  pathOf({ sha256 }: Archive): string {
    return `${this.dir}/${sha256}`;
  }

  /** Sends an archive over SSH, and resumes if the connection breaks. @throws QuorateError of {@link HostShell.run} */
  async upload(archive: Archive, storedBytes = 0): Promise<void> {
    if (storedBytes === archive.bytes) return this.#report(archive, storedBytes);
    const size = `stat -c %s ${this.pathOf(archive)} 2>/dev/null || echo 0`;
    let brokeAt: number | undefined;
    for (let blocks = Math.floor(storedBytes / BLOCK_BYTES); ; ) {
      const began = Date.now();
      try {
        if (brokeAt !== undefined) {
          const stored = Math.floor(Number(await this.shell.run('resume the transfer', size)) / BLOCK_BYTES);
          if (stored > blocks) brokeAt = undefined;
          blocks = stored;
        }
        return await this.#send(archive, blocks);
      } catch (error) {
        if (!hasCode(error, 'QRT-HOST-UNREACHABLE')) throw error;
        if (brokeAt === undefined) this.progress(`the connection to ${this.shell.host.address} broke: resuming`);
        brokeAt ??= Date.now();
        // A long attempt may have made progress, which only the next one finds out.
        if (began - brokeAt > PATIENCE_MS) throw error;
        await delay(RETRY_MS);
      }
    }
  }

  #report({ file, bytes }: Archive, sentBytes: number): void {
    this.progress(
      `copy ${file} to ${this.shell.host.address}: ${Math.ceil(sentBytes / 1e6)} of ${sizeIn(bytes, 'MB')}`,
    );
  }

  /** Writes at a position and does not append: the writer of a broken connection may still be running. */
  async #send(archive: Archive, skippedBlocks: number): Promise<void> {
    const start = skippedBlocks * BLOCK_BYTES;
    const input = createReadStream(archive.path, { start, highWaterMark: 1 << 18 });
    const report = () => this.#report(archive, start + input.bytesRead);
    const script = `mkdir -p ${this.dir}
dd of=${this.pathOf(archive)} bs=${BLOCK_BYTES} seek=${skippedBlocks} conv=notrunc status=none`;
    report();
    const timer = setInterval(report, PROGRESS_MS);
    await this.shell.run(`store ${archive.file}`, script, input).finally(() => clearInterval(timer));
  }

  /** Serves these archives during the work, unencrypted, to callers that name their checksums. Skips it if it cannot. */
  async serve(archives: readonly Archive[], work: () => Promise<unknown>): Promise<void> {
    const { host, port } = listenerOf(this.address, 'peers');
    const sums = archives.map(({ sha256 }) => sha256).join('|');
    const listener = this.shell.spawn(`cd ${this.dir}
timeout ${secondsFor(archives)} setpriv --reuid ${NOBODY} --regid ${NOBODY} --clear-groups \\
  systemd-socket-activate --accept --inetd --listen=${host}:${port} \\
  sh -c 'sum=$(head -c 64); case $sum in ${sums}) exec cat "$sum"; esac' < /dev/null > /dev/null 2>&1 &
while [ -z "$(ss -Hltn src ${host}:${port})" ]; do kill -0 $!; sleep 0.05; done
echo ${LISTENING}
cat > /dev/null
kill $!
wait`);
    const ended = once(listener, 'close').catch(() => undefined);
    listener.stderr.resume();
    const listens = new Promise((resolve) => {
      let output = '';
      listener.stdout.on('data', (part) => {
        output += part;
        if (output.includes(LISTENING)) resolve(true);
      });
    });
    try {
      if ((await Promise.race([listens, ended])) === true) await work();
    } finally {
      listener.stdin.end();
      await ended;
    }
  }

  /** Fetches and verifies what another server serves. Returns whether that succeeded. */
  async download(archives: readonly Archive[], source: Staging): Promise<boolean> {
    const { host, port } = listenerOf(source.address, 'peers');
    const script = `${HAS}
mkdir -p ${this.dir} && cd ${this.dir}
get() {
  timeout ${secondsFor(archives)} bash -c "exec 3<> /dev/tcp/${host}/${port} && printf $1 >&3 && head -c $2 <&3" > $1.part
  has $1.part $1
  mv $1.part $1
}
trap 'rm -f ./*.part' EXIT
${archives.map(({ sha256, bytes }) => `get ${sha256} ${bytes}`).join('\n')}`;
    this.progress(`copy ${archives.map(({ file }) => file).join(', ')} from ${host} to ${this.shell.host.address}`);
    return await this.shell.run(`copy the image from ${host}`, script).then(
      () => true,
      () => false,
    );
  }
}
