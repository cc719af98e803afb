// Asks the vendors for their releases, checks the answer, and keeps it.
import { type EngineName, type EngineNews, QuorateError, type ReleaseData, reasonOf } from '../../../schema/index.js';
import { SourceUnavailable } from '../failures.js';
import { knownEnginesDir } from '../lock/engines-dir.js';
import { readLock } from '../lock/lock-file.js';
import type { AcquireOptions } from '../options.js';
import { type PublishedRelease, publishedChangelog, publishedReleases } from '../published.js';
import { archiveName, releaseUrl, signedSums } from '../sources/signed-sums.js';
import { keepReleaseData, knownReleaseData, releaseDataFile } from './cached.js';
import { missedBy, notesIn, supportedOf, withKnownFixes } from './digest.js';

type Options = Pick<AcquireOptions, 'enginesDir' | 'mirror' | 'env' | 'signal'>;

/** What is known after asking, and why an engine's data stayed as it was. */
export interface Refreshed {
  readonly data: ReleaseData;
  readonly failures: ReadonlyMap<EngineName, QuorateError>;
}

/**
 * Reads the vendors' lists, and writes what they say to the cache. One vendor's failure does not affect the other's data.
 * An aborted signal counts as a failure.
 *
 * @param now milliseconds since 1970
 */
export async function refreshReleaseData(
  names: readonly EngineName[],
  now: number,
  options: Options = {},
): Promise<Refreshed> {
  const { env = process.env } = options;
  const known = await knownReleaseData(env, now);
  const fresh: Partial<Record<EngineName, EngineNews>> = {};
  const failures = new Map<EngineName, QuorateError>();
  await Promise.all(
    names.map(async (name) => {
      try {
        fresh[name] = await fetchNews(name, known[name], now, { ...options, env });
      } catch (error) {
        failures.set(name, asFailure(error));
      }
    }),
  );
  const data = { ...known, ...fresh };
  const answered = names.filter((name) => !failures.has(name));
  if (answered.length === 0) return { data, failures };
  await keepReleaseData(data, env).catch((error: unknown) => {
    for (const name of answered) failures.set(name, asFailure(error));
  });
  return { data, failures };
}

async function fetchNews(name: EngineName, known: EngineNews, now: number, options: Options): Promise<EngineNews> {
  const [newest, ...older] = await publishedReleases(name, options);
  // HashiCorp's list has no notes. GitHub's has them, also for the backports that OpenBao's changelog leaves out.
  const changelog = notesIn(name === 'vault' ? await publishedChangelog(name, newest.version, options) : '');
  const noted = (release: PublishedRelease) => {
    const notes = changelog.get(release.version);
    return notes === undefined ? release : { ...release, notes };
  };
  const as_of = new Date(now).toISOString().slice(0, 10);
  const news = { as_of, supported: supportedOf([noted(newest), ...older.map(noted)]) };
  const missed = missedBy(news, known);
  if (missed !== undefined) {
    throw new QuorateError(
      'QRT-ENGINE-NEWS',
      `the list of releases is out of date: it lacks ${name}@${missed}`,
      `Update the mirror in use. If the vendor has withdrawn that release, delete ${releaseDataFile(options.env ?? process.env)}.`,
    );
  }
  await requireSigned(name, news, options);
  return withKnownFixes(news, known);
}

/** Lists are not signed, but the checksums of a release are: no release is recommended that the vendor has not signed. */
async function requireSigned(name: EngineName, { supported }: EngineNews, options: Options): Promise<void> {
  const { env = process.env, mirror = env['QUORATE_ENGINE_MIRROR'], enginesDir = knownEnginesDir() } = options;
  const vendor = readLock(enginesDir).vendors[name];
  if (vendor === undefined) {
    throw new QuorateError('QRT-ENGINE-LOCK', `engines/lock.json has no key of ${name}`, 'Restore engines/.');
  }
  for (const { newest: version } of supported) {
    const release = { name, version };
    const sums = await signedSums(releaseUrl(vendor, release, mirror), release, vendor, enginesDir, options);
    // The signed checksums of any other release would pass so far.
    if (sums.has(archiveName(release, 'linux_amd64'))) continue;
    throw new QuorateError(
      'QRT-ENGINE-SIGNATURE',
      `the signed checksums that were served for ${name}@${version} are not those of that release`,
      'Nothing was kept. Check the mirror in use.',
    );
  }
}

function asFailure(error: unknown): QuorateError {
  if (error instanceof QuorateError) return error;
  const { code, fix } =
    error instanceof SourceUnavailable
      ? error
      : ({ code: 'QRT-ENGINE-OFFLINE', fix: 'Check the network and HTTPS_PROXY, and try again.' } as const);
  return new QuorateError(code, reasonOf(error), fix, { cause: error });
}
