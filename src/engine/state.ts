import type { Health } from './client/health.js';
import type { Leader } from './client/leader.js';
import type { SealStatus } from './client/seal.js';

/** What an engine says about itself without a login, with the field names of an agent's status. */
export function engineState(health: Health, seal: SealStatus, leader: Leader | undefined) {
  return {
    health_code: health.code,
    initialized: seal.initialized,
    // An OpenBao standby that still has the auto-seal after the storage moved back to shares says that it is sealed in
    // `sys/seal-status` and that it is not in `sys/health`. The latter is true.
    sealed: seal.sealed && health.body?.sealed !== false,
    seal_type: seal.type,
    shares: seal.n,
    unseal_progress: seal.progress,
    migration: seal.migration,
    removed: seal.removed_from_cluster,
    version: seal.version,
    cluster_id: seal.cluster_id ?? health.body?.cluster_id ?? null,
    is_leader: leader?.is_self ?? null,
    leader_address: leader?.leader_address || null,
    active_since: leader?.is_self ? (leader.active_time ?? null) : null,
    applied_index: leader?.raft_applied_index ?? null,
  };
}
