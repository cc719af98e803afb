import { createHash } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { checksumMismatch, orDiskFull, SourceUnavailable } from '../failures.js';
import { readLock, type VendorArtefact } from '../lock/lock-file.js';
import type { OnProgress } from '../progress.js';
import { programName, releaseName } from '../release.js';
import { type DownloadOptions, openDownload, unreachable } from './http.js';
import { releaseUrl, signedSums } from './signed-sums.js';
import type { Fetch } from './source.js';
import { unpackProgram } from './unpack.js';

const FIX =
  'Nothing was kept. Check the mirror in use. If the vendor has replaced a release, find out why before you change the lock.';

/**
 * Downloads the vendor's release. Checks the signature of the checksum file, and the archive against it and the lock.
 */
export const fromVendor: Fetch<VendorArtefact> = async (context, artefact, draft) => {
  const { entry, enginesDir, mirror, onProgress } = context;
  const vendor = readLock(enginesDir).vendors[entry.name];
  if (vendor === undefined) {
    throw new SourceUnavailable(
      'QRT-ENGINE-NO-RECIPE',
      `engines/lock.json has no vendor of ${entry.name}`,
      'Specify your own binary with Engine.file({ path, sha256 }).',
    );
  }
  const url = releaseUrl(vendor, entry, mirror);
  onProgress?.({ type: 'checking', what: `the signature of ${releaseName(entry)}` });
  const sums = await signedSums(url, entry, vendor, enginesDir, context);
  const promised = sums.get(artefact.file) ?? 'none';
  if (promised !== artefact.sha256) {
    throw checksumMismatch(`${artefact.file} in the vendor's signed list`, artefact.sha256, promised, FIX);
  }
  const archive = join(draft.dir, artefact.file);
  const received = await download(`${url}/${artefact.file}`, archive, context);
  if (received !== artefact.sha256) throw checksumMismatch(artefact.file, artefact.sha256, received, FIX);
  const program = programName(entry.name);
  await unpackProgram(archive, (name) => name === program, draft.program);
  await rm(archive);
};

const SHOW_EVERY_BYTES = 5_000_000;

/** Streams a file to disk and returns its SHA-256. */
export async function download(
  url: string,
  target: string,
  options: DownloadOptions & { readonly onProgress?: OnProgress | undefined },
): Promise<string> {
  const response = await openDownload(url, options);
  const hash = createHash('sha256');
  const length = Number(response.headers['content-length']);
  const count = counter(basename(url), Number.isFinite(length) ? length : null, options.onProgress);
  try {
    await pipeline(
      response,
      new Transform({
        transform(chunk: Buffer, _, done) {
          hash.update(chunk);
          count(chunk.length);
          done(null, chunk);
        },
      }),
      createWriteStream(target),
    );
  } catch (error) {
    options.signal?.throwIfAborted();
    const full = orDiskFull(error, target);
    throw full === error ? unreachable(url, error) : full;
  }
  return hash.digest('hex');
}

function counter(file: string, total: number | null, onProgress: OnProgress | undefined): (size: number) => void {
  let bytes = 0;
  let shown = 0;
  return (size) => {
    bytes += size;
    if (bytes !== total && bytes - shown < SHOW_EVERY_BYTES) return;
    shown = bytes;
    onProgress?.({ type: 'downloading', file, bytes, total });
  };
}
