import semver from 'semver';
import { type EngineRelease, minorOf, QuorateError } from '../../schema/index.js';
import { knownEnginesDir } from './lock/engines-dir.js';
import { readLock } from './lock/lock-file.js';
import { knownReleaseData } from './news/cached.js';
import type { AcquireOptions } from './options.js';
import { publishedReleases } from './published.js';
import { releaseName } from './release.js';

type Options = Omit<AcquireOptions, 'policy'>;

/**
 * The error for a release whose checksums the site does not have.
 *
 * @param answer what the site said
 */
export async function noSuchRelease(release: EngineRelease, answer: string, options: Options): Promise<QuorateError> {
  const listed = await publishedReleases(release.name, options).then(
    (all) => all.map(({ version }) => version),
    () => [],
  );
  options.signal?.throwIfAborted();
  const versions = [...new Set([...listed, ...(await knownVersions(release, options))])];
  if (versions.includes(release.version)) {
    return new QuorateError(
      'QRT-ENGINE-NOT-FOUND',
      `${releaseName(release)} was released, but ${answer}`,
      'If you use a mirror, add the files of this release to it. Otherwise try again later: the vendor may still be uploading them.',
    );
  }
  const { env = process.env, mirror = env['QUORATE_ENGINE_MIRROR'] } = options;
  const nearest = nearestOf(release.version, versions);
  return new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    `${releaseName(release)} does not exist${mirror === undefined ? '' : ' on the mirror'}`,
    `The nearest ${listed.length > 0 ? '' : 'known '}releases are ${nearest.join(', ')}.`,
  );
}

async function knownVersions({ name }: EngineRelease, { env = process.env, enginesDir }: Options): Promise<string[]> {
  const { supported } = (await knownReleaseData(env, Date.now()))[name];
  const locked = readLock(enginesDir ?? knownEnginesDir()).engines.filter((entry) => entry.name === name);
  return [...supported.map(({ newest }) => newest), ...locked.map(({ version }) => version)];
}

/** The two releases before a version and the two after it; of its own minor release if that exists. */
function nearestOf(version: string, versions: readonly string[]): string[] {
  const sorted = versions.toSorted(semver.compare);
  const sameMinor = sorted.filter((one) => minorOf(one) === minorOf(version));
  const pool = sameMinor.length > 0 ? sameMinor : sorted;
  // Not semver's: a typed version may have leading zeros.
  const isOlder = (one: string) => one.localeCompare(version, 'en', { numeric: true }) < 0;
  return [...pool.filter(isOlder).slice(-2), ...pool.filter((one) => !isOlder(one)).slice(0, 2)];
}
