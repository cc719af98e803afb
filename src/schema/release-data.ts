// What is known about the vendors' releases: the file that ships with the package, and what `quorate engine news` keeps.
import * as z from 'zod';
import type { EngineName, EngineRelease } from '../protocol/index.js';
import shipped from './release-data.json' with { type: 'json' };

/** A release that is neither a pre-release nor an Enterprise build. */
export const FINAL_VERSION = /^\d{1,3}\.\d{1,3}\.\d{1,3}$/;
const version = z.string().regex(FINAL_VERSION);

/** A minor release that gets fixes in the free edition. */
const supportedMinor = z.object({
  newest: version,
  /** Its last patch release that fixes vulnerabilities. Those before it have them. */
  security_fix: version.nullable(),
  /** Its last patch release whose notes were not found. Those before it may have vulnerabilities. */
  without_notes: version.nullable(),
});
export type SupportedMinor = z.infer<typeof supportedMinor>;

const engineNews = z.object({
  /** The day on which the vendor's list was read, in UTC. */
  as_of: z.iso.date(),
  /** Newest first. */
  supported: z.tuple([supportedMinor], supportedMinor),
});
/** What is known about the releases of one engine. */
export type EngineNews = z.infer<typeof engineNews>;

export const releaseData = z.object({ schema: z.literal(1), vault: engineNews, openbao: engineNews });
export type ReleaseData = z.infer<typeof releaseData>;

/**
 * The data of this package; docs/engine-notes.md names its sources. A function, so that bundles which do not call it
 * leave the file out: new data must not change the agent, which would replace every machine.
 */
export function shippedReleaseData(): ReleaseData {
  return releaseData.parse(shipped);
}

/** The newest release of each engine that the tests run. New stacks get that of OpenBao. */
export const NEWEST_TESTED: Readonly<Record<EngineName, string>> = { vault: '2.0.1', openbao: '2.7.2' };

/** The minor releases of which the tests run at least one patch release (docs/testing.md). */
export const TESTED_MINORS: Readonly<Record<EngineName, readonly string[]>> = {
  vault: ['1.19', '1.21', '2.0'],
  openbao: ['2.6', '2.7'],
};

/** The last Community release of Vault 1, through which older ones are upgraded to Vault 2. */
export const LAST_OF_VAULT_1: EngineRelease = { name: 'vault', version: '1.21.4' };
