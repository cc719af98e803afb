import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream, type ReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { setTimeout as delay, setImmediate as yieldTurn } from 'node:timers/promises';
import { SERVICES_HOME } from '../../schema/index.js';
import type { HostShell } from './shell.js';
import type { Archive, ImageFile, Staging } from './staging.js';

/** How long servers wait for the other planned ones, which may have failed. */
const GATHER_MS = 30_000;
const LEAST_FREE_KB = 1 << 20;
const NAME = '/var/tmp/quorate-upload';

/** By environment. `quorate deploy` plans and applies with one provider process. */
const uploads = new Map<string, EarlyUpload>();

/**
 * Sends published programs to one server while a deploy waits for approval. They go to deleted files that an SSH
 * session holds open, so nothing can run them, and nothing is left when this process ends.
 */
export class EarlyUpload {
  readonly #awaited = new Set<string>();
  readonly #gathered = new AbortController();
  readonly #sessions: ChildProcessWithoutNullStreams[] = [];
  /** By the archive's checksum. */
  readonly #copies = new Map<string, { readonly descriptor: string; readonly input: ReadStream }>();
  #isOver = false;

  private constructor(private readonly server: string) {}

  /** Notes that a node is planned on this server. The first one gets the upload, whose failure only costs time. */
  static plan(environment: string, server: string, begin: (upload: EarlyUpload) => Promise<void>): void {
    const upload = uploads.get(environment) ?? new EarlyUpload(server);
    upload.#awaited.add(server);
    if (!uploads.has(environment)) begin(upload).catch(() => upload.discard());
    uploads.set(environment, upload);
  }

  /**
   * Waits for all planned servers, so that none misses the one that passes the archives on.
   *
   * @returns the upload, if this server has it. That server continues first.
   */
  static async arrive(environment: string, server: string): Promise<EarlyUpload | undefined> {
    const upload = uploads.get(environment);
    if (upload === undefined || !upload.#awaited.delete(server)) return undefined;
    // On a full link, the others could take longer than this one waits.
    upload.#isOver = true;
    for (const { input } of upload.#copies.values()) input.destroy();
    const { signal } = upload.#gathered;
    if (upload.#awaited.size > 0) await delay(GATHER_MS, undefined, { signal }).catch(() => undefined);
    upload.#gathered.abort();
    if (server === upload.server) return upload;
    await yieldTurn();
    return undefined;
  }

  /** Sends those of the files that the server does not have, if it has a gigabyte to spare. */
  async send(shell: HostShell, files: readonly ImageFile[]): Promise<void> {
    for (const { sha256, compressed } of files) {
      if (this.#isOver) return;
      const session = shell.spawn(`if grep -qs ${sha256} ${SERVICES_HOME}/*/image/manifest.json; then exit; fi
[ "$(df -Pk /var/tmp | awk 'NR == 2 { print $4 }')" -gt ${LEAST_FREE_KB} ]
file=$(mktemp ${NAME}.XXXXXX)
exec 3> "$file"
rm "$file"
echo "/proc/$$/fd/3"
exec timeout 1h cat >&3`);
      this.#sessions.push(session);
      const descriptor = await descriptorOf(session);
      if (descriptor === undefined) continue;
      const archive = await compressed();
      if (this.#isOver) return;
      const input = createReadStream(archive.path, { highWaterMark: 1 << 18 });
      this.#copies.set(archive.sha256, { descriptor, input });
      input.pipe(session.stdin, { end: false });
      await once(input, 'close');
    }
  }

  /** Copies what has arrived of an archive to the staging directory. Returns how many bytes that is. */
  async moveTo(shell: HostShell, staging: Staging, archive: Archive): Promise<number> {
    const copy = this.#copies.get(archive.sha256);
    if (copy === undefined) return 0;
    // After a broken connection, another process may have that ID, and opening its file could block.
    const script = `own() { readlink $1 | grep -q '^${NAME}' && [ "$(stat -Lc %u $1)" = "$(id -u)" ]; }
own ${copy.descriptor}
exec < ${copy.descriptor}
own /proc/$$/fd/0
mkdir -p ${staging.dir}
cat > ${staging.pathOf(archive)}
stat -c %s ${staging.pathOf(archive)}`;
    return await shell.run(`store ${archive.file}`, script).then(Number, () => 0);
  }

  /** Ends the sessions, which frees the disk space. */
  discard(): void {
    this.#isOver = true;
    for (const session of this.#sessions.splice(0)) session.stdin.destroy();
  }
}

/** Undefined if the script ends without one. The account's startup files may print first. */
async function descriptorOf(session: ChildProcessWithoutNullStreams): Promise<string | undefined> {
  session.on('error', () => undefined).stderr.resume();
  for await (const line of createInterface({ input: session.stdout })) {
    const [descriptor] = /\/proc\/\d+\/fd\/3$/.exec(line) ?? [];
    if (descriptor) return descriptor;
  }
  return undefined;
}
