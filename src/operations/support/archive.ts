import { writeFile } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { hasCode, QuorateError, reasonOf } from '../../schema/index.js';

const MODE = 0o600;

/**
 * Writes the files as a new `.tar.gz` that only its owner can read.
 *
 * @param directory name of the directory that it unpacks to
 * @throws QuorateError `QRT-SUPPORT-FILE` when the target exists or cannot be written
 */
export async function writeSupportArchive(target: string, directory: string, files: ReadonlyMap<string, string>) {
  const archive = pack();
  for (const [name, text] of files) archive.entry({ name: `${directory}/${name}`, mode: MODE }, text);
  archive.finalize();
  const content = gzipSync(await buffer(Readable.from(archive)));
  await writeFile(target, content, { flag: 'wx', mode: MODE }).catch((cause: unknown) => {
    throw new QuorateError(
      'QRT-SUPPORT-FILE',
      hasCode(cause, 'EEXIST') ? `${target} already exists` : `${target} cannot be written: ${reasonOf(cause)}`,
      'Specify a new file in a writable directory with --out.',
      { cause },
    );
  });
}
