import { createReadStream, createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { QuorateError, reasonOf } from '../../../schema/index.js';
import { orDiskFull } from '../failures.js';

/**
 * Extracts the engine's program from a release archive, `.tar.gz` or ZIP.
 *
 * @param isProgram whether the archive entry with this name is the program
 * @throws QuorateError `QRT-ENGINE-CHECKSUM` when the archive lacks the program, so that it cannot be this release.
 */
export async function unpackProgram(
  archive: string,
  isProgram: (name: string) => boolean,
  target: string,
): Promise<void> {
  const found = archive.endsWith('.tar.gz')
    ? await fromTar(archive, isProgram, target)
    : await fromZip(archive, isProgram, target);
  if (!found) throw notARelease(archive, 'it contains no binary of this engine');
}

async function fromZip(archive: string, isProgram: (name: string) => boolean, target: string): Promise<boolean> {
  const { openPromise } = await import('yauzl');
  const zip = await openPromise(archive, { lazyEntries: true, autoClose: false }).catch((error: unknown) => {
    throw notARelease(archive, reasonOf(error));
  });
  try {
    for await (const entry of zip.eachEntry()) {
      if (!isProgram(entry.fileName)) continue;
      await pipeline(await zip.openReadStreamPromise(entry), createWriteStream(target, { mode: 0o755 }));
      return true;
    }
    return false;
  } catch (error) {
    throw orDiskFull(error, target);
  } finally {
    zip.close();
  }
}

async function fromTar(archive: string, isProgram: (name: string) => boolean, target: string): Promise<boolean> {
  const { extract } = await import('tar-stream');
  const entries = extract();
  let found = false;
  const written = (async () => {
    for await (const entry of entries) {
      if (entry.header.type === 'file' && isProgram(entry.header.name.replace(/^\.\//, ''))) {
        await pipeline(entry, createWriteStream(target, { mode: 0o755 }));
        found = true;
      } else entry.resume();
    }
  })();
  try {
    await Promise.all([pipeline(createReadStream(archive), createGunzip(), entries), written]);
  } catch (error) {
    const full = orDiskFull(error, target);
    throw full === error ? notARelease(archive, reasonOf(error)) : full;
  }
  return found;
}

function notARelease(archive: string, why: string): QuorateError {
  return new QuorateError(
    'QRT-ENGINE-CHECKSUM',
    `${archive} is not a release of this engine: ${why}`,
    'Nothing was kept. Check the mirror in use and the checksum in the lock.',
  );
}
