// Brings a directory on a server up to date. It needs no tar, which minimal installations lack.
import { pipeline, Readable } from 'node:stream';
import { createGzip } from 'node:zlib';
import type { HostShell } from '../../../drivers/index.js';
import { hexSha256, quotedWord } from '../../../lib/index.js';
import type { ServiceFile } from '../../platform.js';

interface RemoteDirectory {
  /** It exists. */
  readonly path: string;
  /** The account that owns it, and writes to it. */
  readonly user: string;
  /** Their content travels on standard input, so it may be secret. */
  readonly files: readonly ServiceFile[];
  /** Subdirectories in which all other files are deleted. */
  readonly exclusive: readonly string[];
}

/** A file that only its owner can read. */
export function textFile(name: string, text: string): ServiceFile {
  const open = () => Readable.from([text]);
  return { name, mode: 0o600, bytes: Buffer.byteLength(text), sha256: hexSha256(text), open };
}

/** Each file gets its name only after its checksum has matched. */
const RECEIVE = `gzip -dc | while read -r bytes mode sum name || exit 1; do
  case $bytes in end) break ;; delete) rm -f "./$name"; continue ;; esac
  (umask 077; dd of=.draft bs=1M iflag=fullblock,count_bytes count=$bytes status=none)
  echo "$sum  .draft" | sha256sum --check --status || { echo "the checksum of $name does not match" >&2; exit 1; }
  parent=./$name; [ -d "\${parent%/*}" ] || mkdir -p "\${parent%/*}"
  chmod $mode .draft; mv -f .draft "./$name"
done
sync -f .`;

/**
 * Sends the files that differ, and deletes obsolete ones.
 *
 * @param beforeChange is called with the bytes to send, unless nothing differs
 * @throws QuorateError of {@link HostShell.run}
 */
export async function updateDirectory(
  shell: HostShell,
  { path, user, files, exclusive }: RemoteDirectory,
  beforeChange: (bytes: number) => unknown,
): Promise<void> {
  const run = (script: string, input?: Readable) =>
    shell.run(`update ${path}`, asUser(user, `cd ${quotedWord(path)}\n${script}`), input);
  const single = files.map(({ name }) => name).filter((name) => !exclusive.some((dir) => name.startsWith(`${dir}/`)));
  const listed = [...exclusive, ...single].map(quotedWord).join(' ');
  const sums = await run(`find ${listed} -type f -exec sha256sum {} + 2> /dev/null || true`);
  const present = new Map([...sums.matchAll(/^(\w{64}) {2}(.+)$/gm)].map(([, sum, name]) => [name, sum]));
  const changed = files.filter(({ name, sha256 }) => present.get(name) !== sha256);
  const obsolete = [...present.keys()].filter((one) => !files.some(({ name }) => name === one));
  if (changed.length + obsolete.length === 0) return;
  await beforeChange(changed.reduce((sum, { bytes }) => sum + bytes, 0));
  async function* contents() {
    for (const { name, mode, bytes, sha256, open } of changed) {
      yield `${bytes} ${mode.toString(8)} ${sha256} ${name}\n`;
      yield* open();
    }
    for (const name of obsolete) yield `delete - - ${name}\n`;
    yield 'end\n';
  }
  const packed = pipeline(Readable.from(contents()), createGzip({ level: 1, chunkSize: 1 << 20 }), () => undefined);
  await run(`${RECEIVE}\nfind ${listed} -type d -empty -delete 2> /dev/null || true`, packed);
}

/** Shell text that runs a script without root's privileges, which a link in the user's directory could misuse. */
export function asUser(user: string, script: string): string {
  return `setpriv --reuid=${user} --regid=${user} --init-groups sh -euc ${quotedWord(script)}`;
}
