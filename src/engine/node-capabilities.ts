import semver from 'semver';
import type { EngineName, EngineRelease } from '../protocol/index.js';

/** The capabilities that the agent depends on. The others are in capabilities.ts, where a change replaces no machine. */
export const NODE_CAPABILITIES = {
  /** Standbys answer reads, also of the Raft configuration, from their own state. So ask only the active node. */
  standbysAnswerThemselves: { openbao: '>=2.5.0' },
  /** Audit devices can be enabled through the API. Otherwise they belong in the server's configuration. */
  auditByApi: { vault: '*', openbao: '<2.3.2' },
  /** `generate-root` and `rekey` need a token, unless the listener allows them without one, as `unseal` always is. */
  ceremoniesByListener: { openbao: '>=2.5.0' },
  /**
   * The same, but the configuration allows them for all listeners at once, and the engine reads that again on SIGHUP
   * (`enable_unauthenticated_access`). Source: Vault's documentation of 2.x.
   */
  ceremoniesByReload: { vault: '>=2.0.0' },
};

/** Which rows of a table of version ranges a release has. A pre-release counts as the release that it precedes. */
export function capabilitiesIn<Name extends string>(
  table: Readonly<Record<Name, Partial<Record<EngineName, string>>>>,
  { name, version }: EngineRelease,
): Readonly<Record<Name, boolean>> {
  const has = (range?: string) => range !== undefined && semver.satisfies(semver.coerce(version) ?? version, range);
  const names = Object.keys(table) as Name[];
  return Object.fromEntries(names.map((row) => [row, has(table[row][name])])) as Record<Name, boolean>;
}

export const nodeCapabilities = (release: EngineRelease) => capabilitiesIn(NODE_CAPABILITIES, release);
