import { chmod, mkdir, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { hexSha256, sha256Of } from '../../../lib/index.js';
import { type Architecture, architecture as architectures, platformOf, QuorateError } from '../../../schema/index.js';
import { engineCacheDir } from '../cache/cache-dir.js';
import { asQuorateError, checksumMismatch, isNotFound, orDiskFull } from '../failures.js';
import { knownEnginesDir } from '../lock/engines-dir.js';
import { vendorOf } from '../lock/lock-file.js';
import { type LockedPlugin, readProjectLock, recordInProject } from '../lock/project-lock.js';
import { notLocked } from '../lock/resolve.js';
import type { AcquireOptions } from '../options.js';
import { architectureOr } from '../platform.js';
import { downloadBytes } from '../sources/http.js';
import { requireSignature } from '../sources/signature.js';
import { unpackProgram } from '../sources/unpack.js';
import { PLUGIN_RELEASES, type PluginRelease, pluginName, pluginProgram, pluginUrl } from './release.js';

type Options = Omit<AcquireOptions, 'policy'>;

/** An archive is held in memory while its signature is verified. The vendor's have 5 to 20 MB. */
const LARGEST_ARCHIVE_BYTES = 256 * 1024 * 1024;

/** The project's entry of a plugin; undefined if it is not locked. Needs no network. */
export function lockedPlugin(
  { name, version }: PluginRelease,
  architecture: Architecture,
  projectDir?: string,
): LockedPlugin | undefined {
  const platform = platformOf(architecture);
  const { plugins } = readProjectLock(projectDir);
  return plugins.find((one) => one.name === name && one.version === version && one.platform === platform);
}

/**
 * Records a plugin in the project's lock, for all architectures. The vendor signs the archives of plugins, not their
 * checksums, so each archive is downloaded. A recorded checksum is never replaced.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` when there is no such release for the architecture; `QRT-ENGINE-OFFLINE`,
 *   `-SIGNATURE` or `-CHECKSUM`. Nothing is recorded then.
 */
export async function lockPlugin(release: PluginRelease, options: Options = {}) {
  const wanted = architectureOr(options.architecture);
  const entry = await download(release, wanted, options).catch((error: unknown) => {
    if (!isNotFound(error)) return asQuorateError(error);
    throw new QuorateError(
      'QRT-ENGINE-UNKNOWN',
      `the plugin ${pluginName(release)} does not exist for ${wanted}: ${error.message}`,
      `Choose a version that ${PLUGIN_RELEASES} lists, and that the mirror has if you use one.`,
    );
  });
  const plugins = [entry];
  for (const other of architectures.options.filter((one) => one !== wanted)) {
    const found = await download(release, other, options).catch((error: unknown) =>
      isNotFound(error) ? null : asQuorateError(error),
    );
    if (found) plugins.push(found);
  }
  const changed = await recordInProject(options.projectDir, { plugins });
  return { entry, path: cachedPath(entry.plugin_sha256, options), changed };
}

/**
 * The verified binary of a locked plugin, from the cache or from the vendor.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` when it is not locked; `QRT-ENGINE-OFFLINE`, `-NOT-FOUND`, `-SIGNATURE` or
 *   `-CHECKSUM`
 */
export async function acquirePlugin(release: PluginRelease, options: Options): Promise<string> {
  const architecture = architectureOr(options.architecture);
  const locked = lockedPlugin(release, architecture, options.projectDir);
  if (locked === undefined) throw notLocked([pluginName(release)], platformOf(architecture), options.projectDir);
  const path = cachedPath(locked.plugin_sha256, options);
  const isCached = (await sha256Of(path).catch(() => null)) === locked.plugin_sha256;
  if (!isCached) await download(release, architecture, options).catch(asQuorateError);
  return path;
}

/** Moves a plugin's binary into the cache, where its name is its checksum. @returns that checksum */
export async function cachePlugin(file: string, options: Options): Promise<string> {
  const sha256 = await sha256Of(file);
  await mkdir(cacheOf(options), { recursive: true });
  await chmod(file, 0o755);
  await rename(file, cachedPath(sha256, options));
  return sha256;
}

const cacheOf = ({ cacheDir, env }: Options): string => join(cacheDir ?? engineCacheDir(env), 'plugins');
const cachedPath = (sha256: string, options: Options): string => join(cacheOf(options), sha256);

/** Downloads a plugin into the cache. It must have the vendor's signature, and the lock's checksums if it is locked. */
async function download(release: PluginRelease, architecture: Architecture, options: Options): Promise<LockedPlugin> {
  const { env = process.env, mirror = env['QUORATE_ENGINE_MIRROR'], enginesDir = knownEnginesDir() } = options;
  const program = pluginProgram(release, architecture);
  const file = `${program}.tar.gz`;
  const url = `${pluginUrl(release, mirror)}/${file}`;
  options.onProgress?.({ type: 'fetching', what: file });
  const archive = await downloadBytes(url, options, LARGEST_ARCHIVE_BYTES);
  const signature = await downloadBytes(`${url}.sig`, options);
  await requireSignature(file, archive, signature, vendorOf('openbao', enginesDir), enginesDir);
  const locked = lockedPlugin(release, architecture, options.projectDir);
  const sha256 = hexSha256(archive);
  requireSame(file, locked?.sha256, sha256);
  const plugin_sha256 = await unpackIntoCache(archive, program, options);
  requireSame(program, locked?.plugin_sha256, plugin_sha256);
  return { ...release, platform: platformOf(architecture), file, sha256, plugin_sha256 };
}

async function unpackIntoCache(archive: Uint8Array, program: string, options: Options): Promise<string> {
  await mkdir(cacheOf(options), { recursive: true });
  const draft = await mkdtemp(join(cacheOf(options), '.draft-'));
  try {
    const file = join(draft, `${program}.tar.gz`);
    await writeFile(file, archive);
    await unpackProgram(file, (name) => name === program, join(draft, program));
    return await cachePlugin(join(draft, program), options);
  } catch (error) {
    throw orDiskFull(error, draft);
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
}

function requireSame(what: string, locked: string | undefined, received: string): void {
  if (locked === undefined || locked === received) return;
  throw checksumMismatch(
    what,
    locked,
    received,
    'The lock was left as it is. Check the mirror in use, or ask the vendor why a release was replaced.',
  );
}
