// What a running engine's version says: its release, its edition, and whether Quorate can run it.
import { isBefore } from '../../schema/index.js';

/** The oldest Vault that has every API and setting that Quorate uses (docs/engine-notes.md). */
export const OLDEST_VAULT = '1.12';

/** OpenBao is never too old: it begins with 2.0, which derives from Vault 1.14. */
export function isTooOld(version: string): boolean {
  return isBefore(version, OLDEST_VAULT, 2);
}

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
