// The release data in the user's cache. Reading it needs no network and never fails.
import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { cacheDirectory, writeFileAtomically } from '../../../lib/index.js';
import {
  ageInDays,
  type EngineName,
  QuorateError,
  type ReleaseData,
  reasonOf,
  releaseData,
  shippedReleaseData,
} from '../../../schema/index.js';
import { missedBy, withKnownFixes } from './digest.js';

/** `quorate/release-data.json` in the user's cache directory. It has the format of the package's file. */
export function releaseDataFile(env: NodeJS.ProcessEnv): string {
  return join(cacheDirectory(env), 'release-data.json');
}

/**
 * For each engine the more recent data: that of the cache or that of the package.
 *
 * @param now milliseconds since 1970
 */
export async function knownReleaseData(env: NodeJS.ProcessEnv, now: number): Promise<ReleaseData> {
  const shipped = shippedReleaseData();
  const kept = await readFile(releaseDataFile(env), 'utf8')
    .then((text) => releaseData.parse(JSON.parse(text)))
    .catch(() => shipped);
  const recent = (name: EngineName) => {
    const [news, own] = [kept[name], shipped[name]];
    // A day in the future comes from a wrong clock, and would keep the data fresh for too long.
    const usable = news.as_of >= own.as_of && ageInDays(news, now) >= -1 && missedBy(news, own) === undefined;
    return usable ? withKnownFixes(news, own) : own;
  };
  return { schema: 1, vault: recent('vault'), openbao: recent('openbao') };
}

/** @throws QuorateError `QRT-ENGINE-NEWS` when the cache cannot be written */
export async function keepReleaseData(data: ReleaseData, env: NodeJS.ProcessEnv): Promise<void> {
  const file = releaseDataFile(env);
  try {
    await mkdir(dirname(file), { recursive: true });
    await writeFileAtomically(file, `${JSON.stringify(data, null, 2)}\n`, { mode: 0o644 });
  } catch (cause) {
    throw new QuorateError(
      'QRT-ENGINE-NEWS',
      `${file} cannot be written: ${reasonOf(cause)}`,
      'Set XDG_CACHE_HOME to a directory that you may write.',
      { cause },
    );
  }
}
