import {
  type Architecture,
  architectureIn,
  type EngineRelease,
  ownArchitecture,
  QuorateError,
} from '../../../schema/index.js';
import { type EngineSystem, platformFor } from '../platform.js';
import { releaseName } from '../release.js';
import {
  type Artefact,
  type LockEntry,
  type LockFile,
  programSum,
  readLock,
  type VendorArtefact,
  writeLock,
} from './lock-file.js';
import { acceptedEntries, PROJECT_LOCK, projectLockPath } from './project-lock.js';

/** Which artifacts may run. `lab`: every artifact in the lock. `vendor`: only programs that their vendor released. */
export type EnginePolicy = 'lab' | 'vendor';

/**
 * The lock's entry for a release and an architecture, with the artifacts that the policy accepts. Reads only the locks, so
 * that every machine gets the same result at plan time.
 *
 * @throws QuorateError `QRT-ENGINE-UNKNOWN` when the release is in no lock, `QRT-ENGINE-POLICY` when the policy
 *   accepts none of its artifacts.
 */
export function resolveEngine(
  release: EngineRelease,
  policy: EnginePolicy,
  enginesDir: string,
  architecture?: Architecture,
  projectDir?: string,
  system?: EngineSystem,
): LockEntry {
  const platform = platformFor(architecture, system);
  const entry = findEntry(acceptedEntries(enginesDir, projectDir), release, platform);
  if (entry === undefined) throw notLocked([releaseName(release)], platform, projectDir);
  const released = entry.artefacts.find(({ source }) => source === 'vendor');
  const isReleased = (artefact: Artefact) =>
    artefact === released || (released !== undefined && programSum(artefact) === programSum(released));
  const artefacts = entry.artefacts.filter((artefact) => policy === 'lab' || isReleased(artefact));
  if (artefacts.length > 0) return { ...entry, artefacts };
  throw new QuorateError(
    'QRT-ENGINE-POLICY',
    `${releaseName(release)} is only known as a third-party build, which is for labs and tests`,
    `Record the vendor's artifact with \`${commandThatAdds([releaseName(release)], platform)}\`, or specify your own binary with Engine.file({ path, sha256 }).`,
  );
}

/** The entry of a release, with all artifacts; undefined if the release is not in the lock. */
export function findEntry(
  entries: readonly LockEntry[],
  release: EngineRelease,
  platform: string,
): LockEntry | undefined {
  return entries.find(
    (entry) => entry.name === release.name && entry.version === release.version && entry.platform === platform,
  );
}

/**
 * Whether the package's lock has the checksum of this artifact's binary. Vendors sign archives, so that checksum in a
 * project's lock can reject a binary, but cannot admit one: anybody can edit it, and no plan shows the edit.
 */
export function isBinaryTrusted(entry: LockEntry, artefact: Artefact, enginesDir: string): boolean {
  const sum = programSum(artefact);
  const shipped = findEntry(readLock(enginesDir).engines, entry, entry.platform)?.artefacts ?? [];
  return sum !== undefined && shipped.some((one) => one.source === artefact.source && programSum(one) === sum);
}

/**
 * The error for releases that a stack names and no lock has.
 *
 * @param names of engines and plugins, as `name@version`
 */
export function notLocked(names: readonly string[], platform: string, projectDir?: string): QuorateError {
  return new QuorateError(
    'QRT-ENGINE-UNKNOWN',
    `${projectLockPath(projectDir)} has no checksums of ${names.join(' and ')} for ${platform}`,
    `Run \`${commandThatAdds(names, platform)}\` in that directory, and commit ${PROJECT_LOCK}.`,
  );
}

function commandThatAdds(names: readonly string[], platform: string): string {
  // The option means Linux machines; without it the command is for this host.
  const isOwn = platform.startsWith('darwin') || platform === `${process.platform}_${ownArchitecture()}`;
  const option = isOwn ? '' : ` --architecture ${architectureIn(platform)}`;
  return `npx quorate engine add ${names.join(' ')}${option}`;
}

/** Records a vendor's artifact as the first one of a release. Writes nothing if it is recorded already. */
export async function record(
  enginesDir: string,
  entry: LockEntry,
  artefact: VendorArtefact,
): Promise<{ readonly entry: LockEntry; readonly changed: boolean }> {
  const lock = readLock(enginesDir);
  const known = findEntry(lock.engines, entry, entry.platform);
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
