// Reads the copies on the backup server. Any node can add files there, and none of them may hide a genuine copy.
import { Readable } from 'node:stream';
import { HostShell } from '../../../drivers/index.js';
import { quotedWord } from '../../../lib/index.js';
import { copiesDirectory, type Host, type SnapshotManifest } from '../../../schema/index.js';
import { manifestIn, newestFirst, type OnNewer } from '../../../snapshots/index.js';
import type { Backups } from '../../platform.js';

const MANIFEST_BYTES = 64 * 1024;
const PIECE_BYTES = 16 * 1024 ** 2;

/** The stack's `backupServer`, with the operator's own login. */
export function onBackupServer(host: Host, project: string, environment: string, clusterId: string): Backups {
  const dir = `${copiesDirectory(environment)}/${clusterId}`;
  const run = (what: string, script: string) =>
    HostShell.on(host, { project, patient: true }, (shell) => shell.run(what, script));
  async function* pieces({ kind, id, size }: SnapshotManifest) {
    for (let piece = 0; piece * PIECE_BYTES < size; piece += 1) {
      const read = `dd if=${quotedWord(`${dir}/${kind}/${id}.snap`)} bs=${PIECE_BYTES} skip=${piece} count=1 iflag=fullblock,nofollow status=none`;
      yield Buffer.from(await run('read the backup', `${read} | base64`), 'base64');
    }
  }
  return {
    location: `${host.address}:${dir}`,
    list: async (onNewer) => manifestsListed(await run('list the backups', listingScript(dir)), onNewer),
    archive: async (manifest) => Readable.from(pieces(manifest)),
    preserve: async ({ id }) => {
      const to = `${copiesDirectory(environment)}-before-restore-${id}`;
      // Hard links take no space. They fail if the copies have a disk of their own.
      const script = `[ ! -d ${to} ] || exit 0
rm -rf ${to}.new; mkdir -m 700 ${to}.new
cp -al ${dir} ${to}.new 2> /dev/null || cp -a ${dir} ${to}.new
mv ${to}.new ${to}; sync -f ${to}`;
      await run('preserve the backups', script);
      return `${host.address}:${to}`;
    },
  };
}

/** Prints a line with the name and the manifest of each copy in a cluster's directory, in the order of their arrival. */
export function listingScript(dir: string): string {
  return `[ -d ${quotedWord(dir)} ] || exit 0
cd ${quotedWord(dir)}
files=$(find . -maxdepth 2 -type f -regex '[.]/[a-z]+/[0-9TZ-]+[.]json' -printf '%T@ %P\\n')
echo "$files" | sort -n | while read -r _ file; do
  [ -f "\${file%.json}.snap" ] || continue
  printf '%s ' "\${file%.json}"; head -c ${MANIFEST_BYTES} "$file" | tr -d '\\n'; echo
done`;
}

/** The manifests in that output, newest first. Of two copies with one id, the first to arrive is the genuine one. */
export function manifestsListed(output: string, onNewer?: OnNewer): SnapshotManifest[] {
  const byId = new Map<string, SnapshotManifest>();
  for (const line of output.split('\n')) {
    const [, kind = '', id = '', text = ''] = /^(\w+)\/(\S+) (.*)$/s.exec(line) ?? [];
    const manifest = manifestIn(text, { kind, id }, onNewer);
    if (manifest !== null && !byId.has(id)) byId.set(id, manifest);
  }
  return newestFirst([...byId.values()]);
}
