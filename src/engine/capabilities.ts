import semver from 'semver';
import type { EngineName, EngineRelease } from '../schema/index.js';

/** Differences between the APIs of engines and versions, as data. */
export interface EngineCapabilities {
  /** Nodes can join as non-voters and be promoted and demoted. Source: OpenBao pull requests 741 and 996. */
  readonly nonVoters: boolean;
  /** Standbys answer reads, also of the Raft configuration, from their own state. So ask only the active node. */
  readonly standbysAnswerThemselves: boolean;
  /** Audit devices can be enabled through the API. Otherwise they belong in the server's configuration. */
  readonly auditByApi: boolean;
  /** `generate-root` and `rekey` need a token, unless the listener allows them without one, as `unseal` always is. */
  readonly ceremoniesByListener: boolean;
  /**
   * The same, but the configuration allows them for all listeners at once, and the engine reads that again on SIGHUP
   * (`enable_unauthenticated_access`). Source: Vault's documentation of 2.x.
   */
  readonly ceremoniesByReload: boolean;
  /**
   * Standbys that forward reads do so with ceremonies that their own listener refuses, and the leader takes them.
   * Measured with 2.7.2, and seen in the source of 2.5.4 and 2.6.2; 2.6.6 and 2.7.3 mend it by their notes.
   */
  readonly ceremoniesThroughStandbys: boolean;
  /**
   * Policies in which an attribute is set twice are errors, and tokens that have one are refused. Source: Vault 1.21.1;
   * since 2.1 no variable allows them any more.
   */
  readonly strictPolicies: boolean;
  /** A file audit device with an executable mode is an error when the engine is unsealed. Source: Vault 1.20.1. */
  readonly strictAuditModes: boolean;
  /**
   * The storage records which rekey operation created the shares in use. OpenBao 2.5.5 does so; 2.6.2 and 2.7.2 leave
   * the record empty after a rekey (measured).
   */
  readonly sharesNamed: boolean;
  /** A namespace can have a seal of its own, which every change of the leader closes. Measured with 2.7.2. */
  readonly sealableNamespaces: boolean;
  /** After a restore, standbys keep the old mount table until they are restarted. */
  readonly restartStandbysAfterRestore: boolean;
  /**
   * If the first request to a new key-value engine of version 2 fails, what is written there later is lost when another node
   * is the leader. Source: `internal/builtin/logical/kv` of OpenBao 2.7.2; measured.
   */
  readonly losesVersionedSecrets: boolean;
  /**
   * A snapshot makes the leader shorten its log. Since OpenBao 2.7 the engine only does so by itself, every two minutes.
   * Source: OpenBao pull request 3381.
   */
  readonly snapshotShortensLog: boolean;
  /**
   * The engine can encrypt shares to PGP keys of RFC 9580 (version 6, or the new format of X25519). Vault 1.21.0 and
   * 1.21.1 can (measured); 1.19.0 answers 400 "first packet was not a public/private key". Untested versions count as
   * unable.
   */
  readonly modernPgpKeys: boolean;
}

type Ranges = Readonly<Record<keyof EngineCapabilities, string>>;

/**
 * Versions of each engine with each capability. Measured with Vault 1.19.0 and 1.21.1, and OpenBao 2.4.4 and 2.5.5,
 * unless noted above.
 */
const RANGES: Readonly<Record<EngineName, Ranges>> = {
  vault: {
    nonVoters: 'none',
    standbysAnswerThemselves: 'none',
    auditByApi: '*',
    ceremoniesByListener: 'none',
    ceremoniesByReload: '>=2.0.0',
    ceremoniesThroughStandbys: 'none',
    strictPolicies: '>=1.21.0',
    strictAuditModes: '>=1.20.1',
    sharesNamed: '*',
    sealableNamespaces: 'none',
    restartStandbysAfterRestore: 'none',
    losesVersionedSecrets: 'none',
    snapshotShortensLog: '*',
    modernPgpKeys: '>=1.21.0',
  },
  openbao: {
    nonVoters: '>=2.2.0',
    standbysAnswerThemselves: '>=2.5.0',
    auditByApi: '<2.3.2',
    ceremoniesByListener: '>=2.5.0',
    ceremoniesByReload: 'none',
    ceremoniesThroughStandbys: '>=2.5.4 <2.6.6 || >=2.7.0 <2.7.3',
    strictPolicies: 'none',
    strictAuditModes: 'none',
    sharesNamed: '<2.6.0',
    sealableNamespaces: '>=2.6.0',
    restartStandbysAfterRestore: '*',
    losesVersionedSecrets: '*',
    snapshotShortensLog: '<2.7.0',
    modernPgpKeys: 'none',
  },
};

/** Capabilities of a release. A pre-release counts as the release that it precedes. */
export function engineCapabilities({ name, version }: EngineRelease): EngineCapabilities {
  const ranges = RANGES[name];
  const release = semver.coerce(version) ?? version;
  const has = (capability: keyof EngineCapabilities): boolean =>
    ranges[capability] !== 'none' && semver.satisfies(release, ranges[capability]);
  return {
    nonVoters: has('nonVoters'),
    standbysAnswerThemselves: has('standbysAnswerThemselves'),
    auditByApi: has('auditByApi'),
    ceremoniesByListener: has('ceremoniesByListener'),
    ceremoniesByReload: has('ceremoniesByReload'),
    ceremoniesThroughStandbys: has('ceremoniesThroughStandbys'),
    strictPolicies: has('strictPolicies'),
    strictAuditModes: has('strictAuditModes'),
    sharesNamed: has('sharesNamed'),
    sealableNamespaces: has('sealableNamespaces'),
    restartStandbysAfterRestore: has('restartStandbysAfterRestore'),
    losesVersionedSecrets: has('losesVersionedSecrets'),
    snapshotShortensLog: has('snapshotShortensLog'),
    modernPgpKeys: has('modernPgpKeys'),
  };
}
