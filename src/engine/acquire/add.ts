import semver from 'semver';
import {
  architecture as architectures,
  type EngineRelease,
  isBefore,
  minorOf,
  QuorateError,
} from '../../schema/index.js';
import { acquireEngine, acquireEntry } from './acquire.js';
import { asQuorateError, checksumMismatch, isNotFound } from './failures.js';
import { knownEnginesDir } from './lock/engines-dir.js';
import { type Artefact, type LockEntry, readLock, type VendorArtefact, vendorOf } from './lock/lock-file.js';
import { acceptedEntries, type ProjectEntry, readProjectLock, recordInProject } from './lock/project-lock.js';
import { findEntry, record } from './lock/resolve.js';
import { knownReleaseData } from './news/cached.js';
import type { AcquiredEngine, AcquireOptions } from './options.js';
import { architectureOr, engineSystem, platformFor } from './platform.js';
import { publishedReleases } from './published.js';
import { releaseName } from './release.js';
import { archiveName, releaseUrl, signedSums } from './sources/signed-sums.js';

type Options = Omit<AcquireOptions, 'policy'>;

const PLATFORMS = engineSystem.options.flatMap((system) => architectures.options.map((of) => platformFor(of, system)));

/** Result of adding an engine to a lock. */
export interface AddedEngine {
  readonly entry: LockEntry;
  readonly path: string;
  /** False if the lock had the same entry before. */
  readonly changed: boolean;
}

/**
 * Downloads the vendor's signed release, and then records its checksums for all platforms in the project's lock. A
 * recorded checksum is never replaced. What the package's lock has is not recorded, because that would change digests.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` when there is no such release for the architecture; `QRT-ENGINE-OFFLINE`,
 *   `-NOT-FOUND`, `-CHECKSUM` or `-SIGNATURE`. Nothing is recorded then.
 */
export async function lockEngine(release: EngineRelease, options: Options = {}): Promise<AddedEngine> {
  const { enginesDir = knownEnginesDir(), projectDir } = options;
  const platform = platformFor(options.architecture, options.system);
  const accepted = acceptedEntries(enginesDir, projectDir);
  const own = findEntry(readProjectLock(projectDir).engines, release, platform);
  const shipped = own === undefined ? findEntry(accepted, release, platform) : undefined;
  if (shipped?.artefacts.some(isVendor)) {
    return { entry: shipped, path: (await acquireEntry(shipped, enginesDir, options)).path, changed: false };
  }
  const signed = await signedArtefacts(release, enginesDir, options);
  const entryOf = (of: string, artefact: VendorArtefact): ProjectEntry => ({
    name: release.name,
    version: release.version,
    platform: of,
    artefacts: [artefact],
  });
  const artefact = unchanged(own, artefactFor(release, platform, signed));
  const { path, sha256 } = await acquireEntry(entryOf(platform, artefact), enginesDir, options);
  const entry = entryOf(platform, { ...artefact, engine_sha256: sha256 });
  const others = [...signed]
    .filter(([other]) => other !== platform && findEntry(accepted, release, other) === undefined)
    .map(([other, its]) => entryOf(other, its));
  return { entry, path, changed: await recordInProject(projectDir, { engines: [entry, ...others] }) };
}

/**
 * The same for the package's lock in a checkout of Quorate, and for one architecture.
 *
 * @throws QuorateError as {@link lockEngine} does
 */
export async function addEngine(release: EngineRelease, options: Options = {}): Promise<AddedEngine> {
  const { enginesDir = knownEnginesDir() } = options;
  const platform = platformFor(options.architecture, options.system);
  const signed = artefactFor(release, platform, await signedArtefacts(release, enginesDir, options));
  const artefact = unchanged(findEntry(readLock(enginesDir).engines, release, platform), signed);
  const entry: LockEntry = { name: release.name, version: release.version, platform, artefacts: [artefact] };
  const engine = await acquireEntry(entry, enginesDir, options);
  const recorded = await record(enginesDir, entry, { ...artefact, engine_sha256: engine.sha256 });
  return { ...recorded, path: engine.path };
}

/**
 * Acquires the vendor's own program of any release, and records nothing. For a release that no lock has from its vendor,
 * the vendor's signature decides, which needs its site or a mirror each time.
 *
 * @throws QuorateError as {@link lockEngine} and {@link acquireEngine} do
 */
export async function acquireReleased(release: EngineRelease, options: Options = {}): Promise<AcquiredEngine> {
  const { enginesDir = knownEnginesDir() } = options;
  const platform = platformFor(options.architecture, options.system);
  if (hasVendor(release, platform, options)) return await acquireEngine(release, { ...options, policy: 'vendor' });
  const artefacts = [artefactFor(release, platform, await signedArtefacts(release, enginesDir, options))];
  return await acquireEntry({ ...release, platform, artefacts }, enginesDir, options);
}

/** Whether the package's lock or the project's has the vendor's own archive of a release. */
export function isLockedRelease(release: EngineRelease, options: Options): boolean {
  return hasVendor(release, platformFor(architectureOr(options.architecture), options.system), options);
}

function hasVendor(release: EngineRelease, platform: string, options: Options): boolean {
  const entries = acceptedEntries(options.enginesDir ?? knownEnginesDir(), options.projectDir);
  return findEntry(entries, release, platform)?.artefacts.some(isVendor) ?? false;
}

/** The archives in the vendor's signed checksums, by platform. */
async function signedArtefacts(
  release: EngineRelease,
  enginesDir: string,
  options: Options,
): Promise<ReadonlyMap<string, VendorArtefact>> {
  const { env = process.env, mirror = env['QUORATE_ENGINE_MIRROR'] } = options;
  const vendor = vendorOf(release.name, enginesDir);
  try {
    const sums = await signedSums(releaseUrl(vendor, release, mirror), release, vendor, enginesDir, options);
    return new Map(
      PLATFORMS.flatMap((platform) => {
        const file = archiveName(release, platform);
        const sha256 = sums.get(file);
        return sha256 === undefined ? [] : [[platform, { source: 'vendor', file, sha256 }] as const];
      }),
    );
  } catch (error) {
    throw isNotFound(error) ? await noSuchRelease(release, error.message, options) : asQuorateError(error);
  }
}

function artefactFor(release: EngineRelease, platform: string, signed: ReadonlyMap<string, VendorArtefact>) {
  const artefact = signed.get(platform);
  if (artefact !== undefined) return artefact;
  throw new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    `the signed checksums of ${releaseName(release)} have no ${archiveName(release, platform)}`,
    'Choose a release that exists for this platform, or check the mirror in use.',
  );
}

/** The recorded artifact if there is one, else the signed one. It is an error if they differ. */
function unchanged(entry: LockEntry | undefined, signed: VendorArtefact): VendorArtefact {
  const known = entry?.artefacts.find(isVendor) ?? signed;
  if (known.sha256 === signed.sha256) return known;
  throw checksumMismatch(
    `${signed.file} in the vendor's signed list`,
    known.sha256,
    signed.sha256,
    'The lock was left as it is. Ask the vendor why a release was replaced.',
  );
}

const isVendor = (artefact: Artefact): artefact is VendorArtefact => artefact.source === 'vendor';

/**
 * The error for a release whose checksums the site does not have.
 *
 * @param answer what the site said
 */
async function noSuchRelease(release: EngineRelease, answer: string, options: Options): Promise<QuorateError> {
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
  const isOlder = (one: string) => isBefore(one, version, 3);
  return [...pool.filter(isOlder).slice(-2), ...pool.filter((one) => !isOlder(one)).slice(0, 2)];
}
