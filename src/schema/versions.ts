// Release numbers. A suffix such as `+ent` or `-beta` is ignored.
import coerce from 'semver/functions/coerce.js';

/** Loose, because a typed version may have leading zeros. */
const read = (version: string) => coerce(version, { loose: true });

/** @throws Error unless the text begins with three numbers */
export function parseVersion(version: string): readonly [major: number, minor: number, patch: number] {
  const found = /^v?\d+\.\d+\.\d/.test(version) ? read(version) : null;
  if (found === null) throw new Error(`"${version}" is not a version; expected three numbers such as 1.21.1`);
  return [found.major, found.minor, found.patch];
}

/** Negative when `a` is older than `b`, zero for the same release, else positive. @throws Error as {@link parseVersion} */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [parseVersion(a), parseVersion(b)];
  return left[0] - right[0] || left[1] - right[1] || left[2] - right[2];
}

/** Whether a version is before another one, as far as its first numbers tell. False if either has no number. */
export function isBefore(version: string, other: string, numbers: 2 | 3): boolean {
  const [a, b] = [version, other].map((text) => read(numbers === 2 ? minorOf(text) : text));
  return a && b ? a.compareMain(b) < 0 : false;
}

/** `2.7` for 2.7.3. */
export function minorOf(version: string): string {
  return version.split('.').slice(0, 2).join('.');
}
