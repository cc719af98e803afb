// Gets the image of a node onto its server, where only root can change it.
import { readFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { quotedWord } from '../../lib/index.js';
import { type IdentityDocument, type ImageManifest, SERVICES_HOME, servicesLayout } from '../../schema/index.js';
import { EarlyUpload } from './early-upload.js';
import type { HostShell } from './shell.js';
import { type Archive, HAS, type ImageFile, Staging } from './staging.js';
import { uploadOnce } from './upload-once.js';

/** Whether a file of an image is a published program, which servers may pass on unencrypted. */
export const isPublished = (file: string): boolean => /^(bin|engine)\//.test(file);

const NODE = 'bin/node';
/** Programs are synced as they are written: one sync at the end would hold up the engine, whose log is on this disk. */
const GUNZIP = 'gzip -dc | dd bs=4M iflag=fullblock oflag=dsync status=none of=';
/** The same with Node.js, which is faster. */
const INFLATE = `const { O_WRONLY, O_CREAT, O_TRUNC, O_DSYNC } = fs.constants;
stream.pipeline(
  fs.createReadStream("", { fd: 0, highWaterMark: 1 << 20 }),
  zlib.createGunzip({ chunkSize: 4 << 20 }),
  fs.createWriteStream(process.argv[1], { flags: O_WRONLY | O_CREAT | O_TRUNC | O_DSYNC, highWaterMark: 8 << 20 }),
  (error) => { if (error) { console.error(error.message); process.exitCode = 1; } },
);`;

/** Sends the files that no neighbouring node has. The server verifies all. @throws QuorateError of {@link HostShell.run} */
export async function transferImage(
  shell: HostShell,
  { environment, machine_id, address }: IdentityDocument,
  image: { readonly files: readonly ImageFile[]; readonly manifest: ImageManifest },
  progress: (line: string) => void,
): Promise<void> {
  const { root, program } = servicesLayout(`${environment}-${machine_id}`);
  const missing = await linkExisting(shell, program, image.files);
  const staging = new Staging(shell, `${root}/staging`, address, progress);
  const published = missing.filter(({ file }) => isPublished(file));
  const key = [environment, ...published.map(({ sha256 }) => sha256)].join();
  const early = await EarlyUpload.arrive(environment, shell.host.address);
  const upload = async (files: readonly ImageFile[]): Promise<readonly Archive[]> => {
    // Later files are compressed while the first is sent.
    const archives = files.map(({ compressed }) => compressed());
    for (const archive of archives) archive.catch(() => undefined);
    for await (const archive of archives) await staging.upload(archive, await early?.moveTo(shell, staging, archive));
    return await Promise.all(archives);
  };
  const shared = published.length === 0 ? Promise.resolve([]) : uploadOnce(key, staging, () => upload(published));
  const archives = [
    ...(await shared.finally(() => early?.discard())),
    ...(await upload(missing.filter(({ file }) => file.startsWith('plugins/')))),
  ];
  const unpack = async ({ file, sha256, mode, compressed }: ImageFile) => {
    const [path, archive] = [quotedWord(file), archives.find((one) => one.file === file)];
    const inflate = archive
      ? `< ${staging.pathOf(archive)} ${file === NODE ? GUNZIP : `./${NODE} -e '${INFLATE}' `}`
      : `printf %s ${await readFile((await compressed()).path, 'base64')} | base64 -d | gzip -dc > `;
    return `${inflate}${path}
has ${path} ${sha256} || { echo ${quotedWord(`the checksum of ${file} does not match`)} >&2; exit 1; }
chmod ${(mode & 0o555).toString(8)} ${path}`;
  };
  const ordered = missing.toSorted((a, b) => Number(b.file === NODE) - Number(a.file === NODE));
  // The braces keep a script that was cut off from running. Under SELinux, systemd may not run files labelled as /var/lib.
  const script = `{
${HAS}
cd ${program}
${(await Promise.all(ordered.map(unpack))).join('\n')}
rm -rf ${staging.dir}
printf %s ${quotedWord(JSON.stringify(image.manifest))} > manifest.json
if selinuxenabled 2>/dev/null; then chcon -R -t bin_t ${program}; fi
}`;
  // A shell reads its input byte by byte. The comment is for sudo's log.
  await shell.run('store the image', `# unpacks ${program}\neval "$(cat)"`, Readable.from([script]));
}

/** Links the files that another node of the server has. Returns the others. */
async function linkExisting(shell: HostShell, program: string, files: readonly ImageFile[]) {
  const script = `${HAS}
link() {
  mkdir -p "$(dirname "${program}/$1")"
  for image in ${SERVICES_HOME}/*/image; do
    grep -qs "$2" "$image/manifest.json" && has "$image/$1" $2 || continue
    if ln -f "$image/$1" "${program}/$1"; then echo "$1"; return; fi
  done
}
${files.map(({ file, sha256 }) => `link ${quotedWord(file)} ${sha256}`).join('\n')}`;
  const linked = (await shell.run('look for the image', script)).split('\n');
  return files.filter(({ file }) => !linked.includes(file));
}
