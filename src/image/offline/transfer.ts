import { mkdir, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import {
  type AcquireOptions,
  acquireEngine,
  acquirePlugin,
  architectureOr,
  cachePlugin,
  carriedName,
  isProgramLocked,
  readProjectLock,
  takeInEngine,
} from '../../engine/index.js';
import { type EngineRelease, platformOf, QuorateError } from '../../schema/index.js';
import { draftOf, removeAbandonedDrafts } from '../process/drafts.js';
import { type CarriedFile, readArchive, writeArchive } from './archive.js';
import { isPinned, machineFiles, takeInMachineFile } from './machine-files.js';

const ENGINES = 'engines/';
const PLUGINS = 'plugins/';

/** The caches on this host. */
export interface Caches extends Omit<AcquireOptions, 'policy' | 'signal'> {
  /** Directory with bases, the Node runtime and packages. */
  readonly cache: string;
  readonly signal: AbortSignal;
}

/**
 * Writes one file with all that a computer without a network needs to make images: these engines, the plugins in the
 * project's lock and, unless they are left out, the files of machine images. What is missing in the caches is fetched.
 *
 * @returns its sha256, with which the other computer takes it in, and the names of what is in it
 */
export async function exportCaches(
  target: string,
  releases: readonly EngineRelease[],
  { machines, hosts = false, cache, ...options }: Caches & { readonly machines: boolean; readonly hosts?: boolean },
): Promise<{ readonly sha256: string; readonly names: readonly string[] }> {
  return await withScratch(cache, async (scratch) => {
    const engines: CarriedFile[] = [];
    for (const release of releases) {
      const engine = await acquireEngine(release, { ...options, policy: 'lab' });
      engines.push({ name: `${ENGINES}${carriedName(engine)}`, path: engine.path });
    }
    const architecture = architectureOr(options.architecture);
    const plugins = new Map<string, CarriedFile>();
    for (const plugin of readProjectLock(options.projectDir).plugins) {
      if (plugin.platform !== platformOf(architecture)) continue;
      const path = await acquirePlugin(plugin, options);
      plugins.set(path, { name: `${PLUGINS}${basename(path)}`, path });
    }
    const others = machines ? await machineFiles(cache, scratch, { architecture, hosts }, options.signal) : [];
    const files = [...engines, ...plugins.values(), ...others];
    const sha256 = await writeArchive(target, files, options.signal);
    return { sha256, names: files.map(({ name }) => name) };
  });
}

/**
 * Takes such a file into the caches of this host. Each part is compared with its checksum in the file, and with the
 * one that this version of Quorate or the lock has of it.
 *
 * @param sha256 of the whole file; required for parts whose checksum is known nowhere else
 * @returns the names of what was in it
 * @throws QuorateError `QRT-ARCHIVE`, `QRT-ARCHIVE-SUM`, or as {@link takeInEngine}
 */
export async function importCaches(
  file: string,
  sha256: string | null,
  { cache, ...options }: Caches,
): Promise<readonly string[]> {
  return await withScratch(cache, async (scratch) => {
    const { files, sha256: found } = await readArchive(file, scratch, options.signal);
    if (sha256 !== null && sha256 !== found) throw otherFile(file, sha256, found);
    const isKnown = (name: string) => {
      // The cache names a plugin by its checksum, so that only the binary in the lock is ever found.
      if (name.startsWith(PLUGINS)) return true;
      return name.startsWith(ENGINES) ? isProgramLocked(name.slice(ENGINES.length), options) : isPinned(name);
    };
    const unknown = [...files.keys()].filter((name) => !isKnown(name));
    if (sha256 === null && unknown.length > 0) throw unvouched(file, unknown);
    for (const [name, path] of files) {
      if (name.startsWith(ENGINES)) await takeInEngine(name.slice(ENGINES.length), path, options);
      else if (name.startsWith(PLUGINS)) await cachePlugin(path, options);
      else await takeInMachineFile(cache, { name, path }, options.signal);
    }
    return [...files.keys()];
  });
}

/** Runs `work` with an empty directory on the disk of the caches, from which files can be moved into them. */
async function withScratch<T>(cache: string, work: (scratch: string) => Promise<T>): Promise<T> {
  await removeAbandonedDrafts(cache);
  const scratch = await draftOf(join(cache, 'carried'));
  await mkdir(scratch, { recursive: true });
  try {
    return await work(scratch);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

function otherFile(file: string, expected: string, found: string): QuorateError {
  return new QuorateError(
    'QRT-ARCHIVE-SUM',
    `${file} has the wrong checksum: expected sha256 ${expected}, received ${found}`,
    'Nothing was kept. Compare it with what `quorate engine export` printed.',
  );
}

function unvouched(file: string, names: readonly string[]): QuorateError {
  return new QuorateError(
    'QRT-ARCHIVE-SUM',
    `this version of Quorate does not know the checksums of ${names.join(', ')} in ${file}`,
    'Nothing was kept. Give the checksum of the whole file, which `quorate engine export` printed: --checksum SUM.',
  );
}
