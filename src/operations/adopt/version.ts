// What the suffix of a running engine's version says.

/**
 * A version without the suffix of its package or build, as in `2.4.1-1.el9` and `2.6.2+hsm`. Prereleases and Enterprise
 * editions keep theirs, because they are not that release.
 */
export function upstreamVersion(version: string): string {
  return isEnterprise(version) ? version : version.replace(/^(\d+\.\d+\.\d+)(?:-\d|\+).*/, '$1');
}

/** Older releases show their edition only in their version. */
export function isEnterprise(version: string): boolean {
  return /\+(?:ent|prem|pro)/.test(version);
}
