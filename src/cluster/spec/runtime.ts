import { additionsOf, engineCapabilities } from '../../engine/index.js';
import { isSecondary, needsKeyService, type RuntimeConfiguration, sealConfiguration } from '../../schema/index.js';
import type { OperationState } from '../model/index.js';
import { type ClusterSpec, membersOf } from './cluster-spec.js';

/**
 * How often autopilot updates and reconciles. Short, because promotions and removals wait for it: 200 ms make a
 * bootstrap take 2.6 s instead of 8 s (measured), at no visible cost for an idle cluster.
 */
export const AUTOPILOT_INTERVAL_MS = 200;

/** The runtime configuration that all nodes have in common. */
export function runtimeConfigurationOf(spec: ClusterSpec): RuntimeConfiguration {
  const { max_entry_size, engine_options: options } = spec;
  const additions = options && additionsOf(options, spec.engine);
  return {
    cluster_name: options?.cluster_name ?? spec.name,
    engine: spec.engine,
    peers: membersOf(spec).map(({ machine_id, address }) => ({ id: machine_id, address })),
    balancer_address: spec.balancer_address,
    performance_multiplier: spec.settings.performance_multiplier,
    autopilot_interval_ms: AUTOPILOT_INTERVAL_MS,
    ui: spec.settings.ui,
    snapshots: spec.snapshots,
    ...(hasRecoveryRecords(spec) && { recovery_records: true }),
    audit: spec.audit,
    seal: sealOf(spec.seal),
    ...(spec.former_seal && { former_seal: sealOf(spec.former_seal) }),
    ...(spec.proxy && { proxy: spec.proxy }),
    ...(spec.ca_certificates && { ca_certificates: spec.ca_certificates }),
    ...(spec.names_certificate && { named: true }),
    ...(isReadByLeader(spec) && { standby_reads: false }),
    ...(max_entry_size !== null && { max_entry_size }),
    ...(additions && { additions }),
  };
}

/**
 * The runtime configuration of one node. Only non-voters in the secondary site may answer reads in the leader's stead: those
 * in the primary site are about to take traffic again, and would have to restart for it.
 */
export function nodeConfigurationOf(
  spec: ClusterSpec,
  id: string,
  { secondLeads }: Pick<OperationState, 'secondLeads'>,
): RuntimeConfiguration {
  const reads = spec.follower_reads === true && isSecondary(id) && !secondLeads;
  return runtimeConfigurationOf(reads ? { ...spec, standby_reads: true } : spec);
}

/** Other seals need none, because the recovery kits have their keys. A lab has no kits. */
export function hasRecoveryRecords({ seal, custody, recovery_records }: ClusterSpec): boolean {
  return recovery_records === true && custody.type === 'pgp' && needsKeyService(seal.type);
}

/** Whether standbys have to be told to forward reads: only those of some engines answer them from their own state. */
function isReadByLeader({ engine, standby_reads }: ClusterSpec): boolean {
  return engineCapabilities(engine).standbysAnswerThemselves && standby_reads !== true;
}

function sealOf({ type, options, ...members }: ClusterSpec['seal']): RuntimeConfiguration['seal'] {
  const given = Object.fromEntries(Object.entries(members).filter(([, value]) => value !== null));
  const { data, error } = sealConfiguration.safeParse({ type, ...given, ...options });
  if (data) return data;
  throw new Error(`the seal lacks ${error.issues.map(({ path }) => path.join('.')).join(', ')}, which ${type} needs`);
}
