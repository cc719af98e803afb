import { createHash, type Hash, randomUUID } from 'node:crypto';
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import type { Extract, Pack } from 'tar-stream';
import * as z from 'zod';
import { sha256Of } from '../../lib/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';

/** A file of this host's cache. Its name in the archive tells where it belongs in another cache. */
export interface CarriedFile {
  readonly name: string;
  readonly path: string;
}

const LIST = 'manifest.json';
const LARGEST_LIST_BYTES = 1024 * 1024;
const list = z.object({ schema: z.literal(1), files: z.record(z.string(), z.string().regex(/^[0-9a-f]{64}$/)) });

/**
 * Writes files into one archive (tar), which begins with the sha256 of each. The same files give the same bytes.
 *
 * @returns sha256 of the archive
 * @throws QuorateError `QRT-EXPORT` when the target exists
 */
export async function writeArchive(
  target: string,
  files: readonly CarriedFile[],
  signal?: AbortSignal,
): Promise<string> {
  if (existsSync(target)) throw new QuorateError('QRT-EXPORT', `${target} already exists`, 'Specify another file.');
  const sums: Record<string, string> = {};
  for (const { name, path } of files) sums[name] = await sha256Of(path);
  const { pack } = await import('tar-stream');
  const archive = pack();
  const hash = createHash('sha256');
  const draft = `${target}.draft-${randomUUID()}`;
  const cancel = signal ? { signal } : {};
  try {
    await Promise.all([
      pipeline(summed(archive, hash), createWriteStream(draft), cancel),
      fill(archive, files, JSON.stringify({ schema: 1, files: sums })),
    ]);
    await rename(draft, target);
  } finally {
    await rm(draft, { force: true });
  }
  return hash.digest('hex');
}

async function fill(archive: Pack, files: readonly CarriedFile[], sums: string): Promise<void> {
  const mtime = new Date(0);
  archive.entry({ name: LIST, mtime }, sums);
  for (const { name, path } of files) {
    const { size } = await stat(path);
    await pipeline(createReadStream(path), archive.entry({ name, size, mtime }));
  }
  archive.finalize();
}

/** The files of an archive, checked and unpacked. */
export interface UnpackedArchive {
  readonly sha256: string;
  /** Path of each file, by its name in the archive. */
  readonly files: ReadonlyMap<string, string>;
}

/**
 * Unpacks an archive into a directory and compares every file with its checksum. Files get names of our own there, so that
 * a name in the archive cannot lead elsewhere.
 *
 * @throws QuorateError `QRT-ARCHIVE` that names the first file that is cut off, changed or missing
 */
export async function readArchive(file: string, dir: string, signal?: AbortSignal): Promise<UnpackedArchive> {
  const { extract } = await import('tar-stream');
  const entries = extract();
  const hash = createHash('sha256');
  const reader = new Reader(file, dir);
  const cancel = signal ? { signal } : {};
  const ends = await Promise.allSettled([
    reader.read(entries),
    pipeline(summed(createReadStream(file), hash), entries, cancel),
  ]);
  signal?.throwIfAborted();
  const errors = ends.flatMap((end) => (end.status === 'rejected' ? [end.reason] : []));
  // The end of one side makes the other one fail: the error of ours is the cause.
  const own = errors.find((error) => error instanceof QuorateError);
  if (own !== undefined) throw own;
  if (errors.length > 0) throw damaged(file, `it ends in ${reader.at}: ${reasonOf(errors[0])}`);
  return { sha256: hash.digest('hex'), files: reader.complete() };
}

class Reader {
  /** The file that is being read. */
  at = LIST;
  #sums: Readonly<Record<string, string>> | undefined;
  readonly #files = new Map<string, string>();

  constructor(
    private readonly archive: string,
    private readonly dir: string,
  ) {}

  async read(entries: Extract): Promise<void> {
    for await (const entry of entries) {
      const { name, size = 0 } = entry.header;
      if (this.#sums === undefined) {
        if (name !== LIST || size > LARGEST_LIST_BYTES) throw damaged(this.archive, `it does not begin with ${LIST}`);
        this.#sums = this.sumsIn(await text(entry));
        continue;
      }
      const expected = this.#sums[name];
      if (expected === undefined || this.#files.has(name)) throw damaged(this.archive, `${name} is not on its list`);
      this.at = name;
      const path = join(this.dir, String(this.#files.size));
      const hash = createHash('sha256');
      await pipeline(summed(entry, hash), createWriteStream(path));
      const found = hash.digest('hex');
      if (found !== expected) {
        throw damaged(this.archive, `${name} was changed: expected sha256 ${expected}, received ${found}`);
      }
      this.#files.set(name, path);
    }
  }

  complete(): ReadonlyMap<string, string> {
    const lacking = Object.keys(this.#sums ?? { [LIST]: '' }).filter((name) => !this.#files.has(name));
    if (lacking.length > 0) throw damaged(this.archive, `it was cut off before ${lacking[0]}`);
    return this.#files;
  }

  private sumsIn(content: string): Readonly<Record<string, string>> {
    try {
      return list.parse(JSON.parse(content)).files;
    } catch (cause) {
      throw damaged(this.archive, `its ${LIST} is of another format: ${reasonOf(cause)}`);
    }
  }
}

/** Hands the pieces of a stream on and adds them to a checksum. Streams of tar-stream do not declare their pieces. */
async function* summed(source: AsyncIterable<unknown>, hash: Hash): AsyncGenerator<Uint8Array> {
  for await (const piece of source) {
    const bytes = piece as Uint8Array;
    hash.update(bytes);
    yield bytes;
  }
}

function damaged(file: string, why: string): QuorateError {
  return new QuorateError(
    'QRT-ARCHIVE',
    `${file} cannot be imported: ${why}`,
    'Nothing was kept. Copy the file again, or create it again with `quorate engine export`.',
  );
}
