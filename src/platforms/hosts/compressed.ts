import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, rmSync } from 'node:fs';
import { mkdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { ImageFile } from '../../drivers/index.js';
import type { ProgramFile } from '../../image/index.js';
import { cacheDirectory, sha256Of, shared, unusedEntries } from '../../lib/index.js';
import { QuorateError } from '../../schema/index.js';

const PIECE_BYTES = 2 << 20;

/** A program that is compressed once, to a third. @param dir keeps the result. @default the cache of all projects */
export function imageFileOf({ from, file, sha256, mode }: ProgramFile, dir = cacheDirectory()): ImageFile {
  const path = join(dir, 'compressed', `${sha256}.gz`);
  const archive = async () => {
    const now = new Date();
    await Promise.allSettled([path, `${path}.sha256`].map((used) => utimes(used, now, now)));
    const [noted, found] = await Promise.all([readFile(`${path}.sha256`, 'utf8'), sha256Of(path)]).catch(() => []);
    const sum = found !== undefined && found === noted ? found : await compress(from, sha256, path);
    return { path, bytes: (await stat(path)).size, sha256: sum };
  };
  return { file, sha256, mode, compressed: async () => ({ file, ...(await shared(path, archive)) }) };
}

/**
 * Prunes the cache, and adds this file. Returns the result's checksum, and notes it alongside.
 *
 * @throws QuorateError `QRT-IMAGE-DAMAGED`
 */
async function compress(file: string, sha256: string, path: string): Promise<string> {
  await mkdir(dirname(path), { recursive: true });
  await Promise.allSettled((await unusedEntries(dirname(path))).map((unused) => rm(unused)));
  const draft = `${path}.draft-${process.pid}`;
  const [plain, packed] = [createHash('sha256'), createHash('sha256')];
  const discard = () => rmSync(draft, { force: true });
  // A refused deploy ends the provider at once.
  process.once('exit', discard);
  try {
    // Concatenated gzip members are one gzip file, and use several processors.
    const pieces = createReadStream(file, { highWaterMark: PIECE_BYTES }).map(
      (piece: Buffer) => {
        plain.update(piece);
        return promisify(gzip)(piece, { level: 1, chunkSize: PIECE_BYTES });
      },
      { concurrency: 3 },
    );
    await pipeline(
      pieces.on('data', (piece) => packed.update(piece)),
      createWriteStream(draft),
    );
    if (plain.digest('hex') !== sha256) {
      throw new QuorateError('QRT-IMAGE-DAMAGED', `${file} does not match its checksum`, 'Delete it and deploy again.');
    }
    const sum = packed.digest('hex');
    await rename(draft, path);
    await writeFile(`${path}.sha256`, sum);
    return sum;
  } finally {
    process.off('exit', discard);
    discard();
  }
}
