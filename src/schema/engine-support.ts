// Whether a release of an engine is safe to run, judged by the release data.

import { type EngineName, type EngineRelease, REHEARSAL_SUFFIX } from '../protocol/index.js';
import { type EngineNews, LAST_OF_VAULT_1, type ReleaseData, type SupportedMinor } from './release-data.js';
import { isBefore, minorOf, parseVersion } from './versions.js';

const TITLES: Readonly<Record<EngineName, string>> = { vault: 'Vault', openbao: 'OpenBao' };

/** Older data calls no release safe. Both vendors publish security fixes about once a month. */
const TRUSTED_DAYS = 60;
const DAY_MS = 86_400_000;

/** Why a release should be left, and the one to take. */
export interface SupportGap {
  readonly reason: string;
  readonly take: string;
}

/** What is known to be wrong with a release. That stays true however old the data is, so no clock is needed. */
export function supportGap({ name, version }: EngineRelease, data: ReleaseData): SupportGap | null {
  const title = TITLES[name];
  const minor = supportedMinorOf(version, data[name]);
  if (minor === undefined) {
    const [{ newest }] = data[name].supported;
    if (!isBefore(version, newest, 2)) return null;
    return { reason: `${title} ${version} gets no more fixes`, take: `${title} ${newest}` };
  }
  if (minor.security_fix === null || !isBefore(version, minor.security_fix, 3)) return null;
  return { reason: `${title} ${version} has known vulnerabilities`, take: `${title} ${minor.newest}` };
}

/** OpenBao's guide for migrations begins here. */
const FORKED: EngineRelease = { name: 'vault', version: '1.14.1' };

/** The releases that an upgrade passes through. Vault 2 follows 1.21. */
export function stopsBetween(from: EngineRelease, to: EngineRelease): EngineRelease[] {
  if (from.name !== 'vault') return [];
  if (to.name === 'openbao') return isBefore(from.version, FORKED.version, 3) ? [FORKED] : [];
  const last = LAST_OF_VAULT_1.version;
  return isBefore(from.version, last, 2) && isBefore(last, to.version, 2) ? [LAST_OF_VAULT_1] : [];
}

/** The next command that closes a release's gap. It leaves the minor version only when it is told to. */
export function commandForGap(environment: string, { name, version }: EngineRelease, { take }: SupportGap): string {
  const safe = take.split(' ').at(-1) ?? '';
  const target = stopsBetween({ name, version }, { name, version: safe })[0]?.version ?? safe;
  const stack = environment.endsWith(REHEARSAL_SUFFIX) ? environment.slice(0, -REHEARSAL_SUFFIX.length) : environment;
  const command = `npx quorate upgrade ${stack}`;
  return minorOf(target) === minorOf(version) ? command : `${command} --to ${name}@${target}`;
}

/** The verdict on a release. `safe`: it gets fixes, and no later release fixes a vulnerability of it. */
export interface Safety {
  readonly state: 'safe' | 'unsafe' | 'unknown';
  readonly reason: string;
  /** The day of the release data. */
  readonly as_of: string;
}

/** @param now milliseconds since 1970 */
export function safetyOf(release: EngineRelease, data: ReleaseData, now: number): Safety {
  const news = data[release.name];
  const { as_of } = news;
  const gap = supportGap(release, data);
  if (gap !== null) return { state: 'unsafe', reason: gap.reason, as_of };
  const what = `${TITLES[release.name]} ${release.version}`;
  const doubt = doubtOf(release.version, news, now);
  if (doubt !== null) return { state: 'unknown', reason: `it is not known whether ${what} is safe: ${doubt}`, as_of };
  return { state: 'safe', reason: `${what} gets fixes and has all security fixes`, as_of };
}

function doubtOf(version: string, news: EngineNews, now: number): string | null {
  const age = ageInDays(news, now);
  if (age > TRUSTED_DAYS) return `the release data is ${age} days old`;
  const minor = supportedMinorOf(version, news);
  if (minor === undefined || isBefore(minor.newest, version, 3)) return 'it is newer than the release data';
  const { without_notes } = minor;
  return without_notes !== null && isBefore(version, without_notes, 3)
    ? `the notes of ${without_notes} were not found`
    : null;
}

/** Whole days since the day of the data; negative before it. */
export function ageInDays({ as_of }: EngineNews, now: number): number {
  return Math.floor((now - Date.parse(as_of)) / DAY_MS);
}

/** The minor release of this version, if it gets fixes. */
export function supportedMinorOf(version: string, { supported }: EngineNews): SupportedMinor | undefined {
  return supported.find(({ newest }) => minorOf(newest) === minorOf(version));
}

/** The releases that have a {@link supportGap}, as a regular expression that matches whole versions. */
export function releasesWithGap(name: EngineName, data: ReleaseData): string {
  const { supported } = data[name];
  const [major, minor] = parseVersion(supported[0].newest);
  const ended = below(major + 1).flatMap((first) => {
    const isEnded = (second: number) => supportedMinorOf(`${first}.${second}`, data[name]) === undefined;
    if (first === major) return oneOf(`${first}`, below(minor).filter(isEnded));
    // The expressions of Prometheus cannot exclude, so a major release that has ended in part is spelled out.
    return below(MINORS).every(isEnded) ? [`${first}`] : oneOf(`${first}`, below(MINORS).filter(isEnded));
  });
  const faulty = supported.flatMap(({ security_fix }) => {
    const [first, second, patch] = parseVersion(security_fix ?? '0.0.0');
    return oneOf(`${first}[.]${second}`, below(patch));
  });
  return `(${[...ended, ...faulty].join('|')})([.+-].*)?`;
}

/** More minor releases than a major release has. Vault 1 had 22. */
const MINORS = 50;
const below = (end: number) => Array.from({ length: end }, (_, number) => number);
const oneOf = (start: string, numbers: readonly number[]) =>
  numbers.length === 0 ? [] : [`${start}[.](${numbers.join('|')})`];
