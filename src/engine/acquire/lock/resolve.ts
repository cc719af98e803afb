import {
  type Architecture,
  architectureIn,
  type EngineRelease,
  ownArchitecture,
  QuorateError,
} from '../../../schema/index.js';
import { platformFor } from '../platform.js';
import { releaseName } from '../release.js';
import {
  type Artefact,
  type LockEntry,
  type LockFile,
  lockPath,
  programSum,
  readLock,
  type VendorArtefact,
  writeLock,
} from './lock-file.js';

/** Which artefacts may run. `lab`: every artefact in the lock. `vendor`: only programs that their vendor released. */
export type EnginePolicy = 'lab' | 'vendor';

/**
 * The lock's entry for a release and an architecture, with the artefacts that the policy accepts. Reads only the lock, so
 * that every machine gets the same result at plan time.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` when the release is not in the lock, `QRT-ENGINE-POLICY` when the policy
 *   accepts none of its artefacts.
 */
export function resolveEngine(
  release: EngineRelease,
  policy: EnginePolicy,
  enginesDir: string,
  architecture?: Architecture,
): LockEntry {
  const lock = readLock(enginesDir);
  const platform = platformFor(architecture);
  const entry = findEntry(lock, release, platform);
  if (entry === undefined) throw unknownEngine(lock, release, platform, enginesDir);
  const released = entry.artefacts.find(({ source }) => source === 'vendor');
  const isReleased = (artefact: Artefact) =>
    artefact === released || (released !== undefined && programSum(artefact) === programSum(released));
  const artefacts = entry.artefacts.filter((artefact) => policy === 'lab' || isReleased(artefact));
  if (artefacts.length > 0) return { ...entry, artefacts };
  throw new QuorateError(
    'QRT-ENGINE-POLICY',
    `${releaseName(release)} is only known as a build that its vendor did not make, which is for labs and tests`,
    `Record the vendor's artefact with \`${commandThatAdds(release, platform)}\`, or give a binary of yours with Engine.file({ path, sha256 }).`,
  );
}

/** The entry of a release, with all artefacts; undefined if the release is not in the lock. */
export function findEntry(lock: LockFile, release: EngineRelease, platform: string): LockEntry | undefined {
  return lock.engines.find(
    (entry) => entry.name === release.name && entry.version === release.version && entry.platform === platform,
  );
}

function unknownEngine(lock: LockFile, release: EngineRelease, platform: string, enginesDir: string): QuorateError {
  const known = lock.engines.filter((entry) => entry.platform === platform).map(releaseName);
  return new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    `${releaseName(release)} for ${platform} is not in ${lockPath(enginesDir)}; known are ${known.join(', ') || 'none'}`,
    `Choose one of these, or add it with \`${commandThatAdds(release, platform)}\`.`,
  );
}

/** The command that records a release for this platform in the lock. */
export function commandThatAdds(release: EngineRelease, platform: string): string {
  const architecture = architectureIn(platform);
  const option = architecture === ownArchitecture() ? '' : ` --architecture ${architecture}`;
  return `quorate engine add ${releaseName(release)}${option}`;
}

/** Records a vendor's artefact as the first one of a release. Writes nothing if it is recorded already. */
export async function record(
  enginesDir: string,
  entry: LockEntry,
  artefact: VendorArtefact,
): Promise<{ readonly entry: LockEntry; readonly changed: boolean }> {
  const lock = readLock(enginesDir);
  const known = findEntry(lock, entry, entry.platform);
  const others = known?.artefacts.filter(({ source }) => source !== 'vendor') ?? [];
  const recorded: LockEntry = { ...entry, artefacts: [artefact, ...others] };
  if (JSON.stringify(known) === JSON.stringify(recorded)) return { entry: recorded, changed: false };
  await writeLock(enginesDir, withEntry(lock, recorded));
  return { entry: recorded, changed: true };
}

function withEntry(lock: LockFile, entry: LockEntry): LockFile {
  const isThis = (other: LockEntry) => releaseName(other) === releaseName(entry) && other.platform === entry.platform;
  const engines = lock.engines.some(isThis)
    ? lock.engines.map((other) => (isThis(other) ? entry : other))
    : [...lock.engines, entry];
  return { ...lock, engines };
}
