import { judgePair } from '../../cluster/index.js';
import { knownReleaseData, parseRelease, refreshReleaseData, releaseName } from '../../engine/index.js';
import { type CommandIO, interruptible } from '../../lib/index.js';
import {
  type EngineRelease,
  FINAL_VERSION,
  isBefore,
  minorOf,
  QuorateError,
  stopsBetween,
  supportedMinorOf,
  supportGap,
} from '../../schema/index.js';
import { upgradeSteps } from './steps.js';

/**
 * The release to upgrade to: the one that was asked for, or the newest of the current minor version.
 *
 * @param asked as `name@version`, or a version of the current engine
 * @throws QuorateError `QRT-VERSION-PAIR` for a downgrade or a pair that is known to break; `QRT-UPGRADE` when the minor
 *   version gets no more fixes, with the steps to one that does; the vendor's failure when no newer release is known without it
 */
export async function chooseRelease(
  { env, note }: Pick<CommandIO, 'env' | 'note'>,
  { environment, current, asked }: { environment: string; current: EngineRelease; asked: string | undefined },
): Promise<EngineRelease> {
  const { name } = current;
  const now = Date.now();
  if (asked !== undefined) {
    const version = asked.replace(/^v/, '');
    const target = parseRelease(FINAL_VERSION.test(version) ? `${name}@${version}` : asked);
    const pair = judgePair(current, target);
    if (pair.verdict === 'refused')
      throw new QuorateError('QRT-VERSION-PAIR', pair.reason, pair.wayRound.replace(' ENV', ` ${environment}`));
    const gap = supportGap(target, await knownReleaseData(env, now));
    if (gap) note(`Warning: ${gap.reason}; ${gap.take} is safe.`);
    const skipped = stopsBetween(current, target).map(releaseName).join(', ');
    if (skipped)
      note(`Warning: this skips ${skipped}. The recommended steps:\n${upgradeSteps(environment, current, target)}`);
    return target;
  }
  const asks = env['QUORATE_ENGINE_NEWS'] !== 'off';
  if (asks) note(`reading the releases of ${name}`);
  const refreshed = asks
    ? await interruptible(async (signal) => {
        const result = await refreshReleaseData([name], now, { env, signal });
        signal.throwIfAborted();
        return result;
      })
    : null;
  const data = refreshed?.data ?? (await knownReleaseData(env, now));
  const failure = refreshed?.failures.get(name);
  const news = data[name];
  const minor = supportedMinorOf(current.version, news);
  if (minor === undefined && supportGap(current, data) !== null) {
    const newest = { name, version: news.supported[0].newest };
    throw new QuorateError(
      'QRT-UPGRADE',
      `${name} ${minorOf(current.version)} gets no more fixes, so none of its releases is safe`,
      `Read the vendor's upgrade notes, then move to ${releaseName(newest)}:\n${upgradeSteps(environment, current, newest)}`,
    );
  }
  const newer = minor !== undefined && isBefore(current.version, minor.newest, 3) ? minor.newest : null;
  // "Nothing to do" from old data would hide a security fix from a scheduled job.
  if (failure && newer === null) throw failure;
  if (failure) note(`Warning: ${failure.message}. Using the release data of ${news.as_of}.`);
  return { name, version: newer ?? current.version };
}
