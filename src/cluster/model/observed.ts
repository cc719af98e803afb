import type {
  AgentStatus,
  AutopilotSettings,
  EngineRelease,
  InitState,
  ListenerMode,
  NodeFault,
  SealType,
} from '../../schema/index.js';
import type { LoginFailure } from './login-failure.js';
import type { HookState, OperationState, Pause, RaftServer } from './operation-state.js';

/** State of a machine, as the platform reports it. Only `gone` and `stopped` verify that nothing runs on it (law 9). */
export type MachineState = 'running' | 'stopped' | 'gone' | 'unknown';

/**
 * State of a node, as the load balancer reports it.
 * `drained`: attached, gets no new connections, has none left. `unknown`: the balancer does not answer.
 */
export type TargetState = 'absent' | 'unhealthy' | 'healthy' | 'draining' | 'drained' | 'unknown';

/** How long a cloud's load balancer may take beyond its health checks, in milliseconds. */
export interface BalancerDelays {
  /** From the registration of a target until its first health check. */
  readonly registration: number;
  /** For which a target still gets new connections after it is reported as unhealthy. */
  readonly withdrawal: number;
}

/**
 * How a node's runtime configuration compares with the desired one.
 * `outdated`: the desired one still has to be delivered; `restart`: it is delivered and takes effect after a restart.
 */
export type ConfigurationState = 'none' | 'outdated' | 'restart' | 'current';

/** A machine that is desired, or a member, or runs in this environment without being in Terraform's state. */
export interface ObservedNode {
  readonly id: string;
  readonly slot: string;
  readonly machine: MachineState;
  /** The server that its machine runs in. @default none that it shares with another node */
  readonly host?: string | undefined;
  /** Whether Terraform's state has the machine, so that Terraform destroys it. The convergence sweeps the others. */
  readonly known: boolean;
  /** Null when the agent cannot be reached. */
  readonly report: NodeReport | null;
  readonly configuration: ConfigurationState;
  readonly target: TargetState;
}

/** What only an operator's login can read; null before the cluster is secured. */
export interface Membership {
  readonly servers: readonly RaftServer[];
  readonly autopilot: AutopilotSettings;
  /** Versions that have been active, oldest first, from the engine's version history. */
  readonly versionHistory: readonly string[];
}

/** The cluster as its active node reports it. Standbys are never asked, because they may report an old membership. */
export interface ObservedCluster {
  readonly clusterId: string;
  /** Node id of the one node whose health is 200. */
  readonly active: string;
  /** Since when it has been active. */
  readonly activeSince: number;
  readonly appliedIndex: number;
  readonly membership: Membership | null;
  /** Why Quorate could not read the membership or the settings. @default it could, or did not try */
  readonly loginFailure?: LoginFailure;
}

/** One observation of everything, taken before each step. */
export interface Observed {
  readonly nodes: readonly ObservedNode[];
  /** Null when no node of the expected cluster is active. */
  readonly cluster: ObservedCluster | null;
  readonly custody: CustodyState;
  /** Root revoked, revocation verified, bootstrap key deleted: the `secure` step has nothing left to do. */
  readonly secured: boolean;
  readonly opState: OperationState;
  readonly paused: Pause | null;
  /** The hook that this operation started; null before it did. */
  readonly hook: HookState | null;
  /** Plugins that mounts of this cluster use and that the engine of a wanted image does not have, as `name (path)`. */
  readonly missingPlugins: readonly string[];
  /** How the engine's settings differ from the declared ones; also empty while they cannot be read. */
  readonly differences: readonly string[];
  /** @default none */
  readonly balancerDelays?: BalancerDelays;
  /** Left out with any other seal. */
  readonly peerSeal?: ObservedPeerSeal;
}

/** The record of a peer seal. */
export interface ObservedPeerSeal {
  readonly revision: number;
  readonly generation: number;
  /** Ids of the nodes that get the keys. */
  readonly members: readonly string[];
  /** Whether a node that is not among them any more may still have the current key. */
  readonly exposed: boolean;
}

/**
 * State of the entry for this cluster's keys in custody. Only the node that `intent` and `reply` name may ever
 * be initialized (law 8).
 */
export type CustodyState =
  | { readonly state: 'none' }
  | { readonly state: 'intent'; readonly node: string }
  | { readonly state: 'reply'; readonly node: string }
  | {
      readonly state: 'confirmed';
      readonly clusterId: string;
      /** The seal that the keys belong to; a seal migration changes it. */
      readonly seal?: SealType;
      /** Set while people keep the shares from before an adoption, so that custody has no encrypted ones. */
      readonly hasPlainShares?: true;
    }
  | { readonly state: 'archived'; readonly clusterId: string };

/** What a node's own agent says of it. Engine fields are null while the engine does not answer. */
export interface NodeReport {
  readonly enrolled: boolean;
  readonly listener: ListenerMode;
  readonly admitted: boolean;
  /** Whether it is admitted as a non-voter, and so takes no traffic. @default false */
  readonly follows?: boolean;
  readonly release: EngineRelease | null;
  readonly process: 'running' | 'stopped' | 'backing-off';
  readonly healthCode: number | null;
  readonly initialized: boolean | null;
  readonly sealed: boolean | null;
  readonly sealType: string | null;
  /** Shares in the seal configuration: 0 on a joiner until its first log is applied. A restart before that ruins it. */
  readonly shares: number | null;
  /** Whether the engine was restarted after it was asked to join. */
  readonly restarted: boolean | null;
  readonly migration: boolean | null;
  readonly removed: boolean | null;
  readonly version: string | null;
  readonly clusterId: string | null;
  readonly appliedIndex: number | null;
  /** Whether there is raft data on its disk, of this or any other cluster. */
  readonly hasData: boolean;
  readonly lastError: string | null;
  /** What keeps the node from taking part, as its agent found out. */
  readonly faults: readonly NodeFault[];
  /** Whether its certificate has expired, so that nobody can connect to its engine. @default false */
  readonly certificateExpired?: boolean;
  /** Duration of the newest snapshot that this node took as leader, milliseconds. */
  readonly snapshotTime: number | null;
  /** Milliseconds since a redirected client last had to wait for its engine. @default none ever had to */
  readonly heldClientAgo?: number;
  /** Whether the node was asked to initialize, and whether it still holds the reply. */
  readonly init: InitState['state'];
  /** Revision of the peer seal whose keys it has in memory, null for none; left out when that is not known. */
  readonly keyRevision?: number | null;
}

/** Narrows an agent's answer to what planning needs. */
export function nodeReport(status: AgentStatus, init: InitState['state']): NodeReport {
  const { engine, peer_seal: peers } = status;
  return {
    enrolled: status.enrolled,
    listener: status.listener,
    admitted: status.admitted,
    ...(status.follows && { follows: true }),
    release: engine.release,
    process: engine.process,
    healthCode: engine.health_code,
    initialized: engine.initialized,
    sealed: engine.sealed,
    sealType: engine.seal_type,
    shares: engine.shares,
    restarted: engine.restarted,
    migration: engine.migration,
    removed: engine.removed,
    version: engine.version,
    clusterId: engine.cluster_id,
    appliedIndex: engine.applied_index,
    hasData: engine.has_data,
    lastError: engine.last_error,
    faults: status.faults,
    // Nodes trust their own CA, whatever has expired above it.
    ...(status.certificate &&
      Date.parse(status.certificate.limited_by?.leaf_not_after ?? status.certificate.not_after) <
        Date.parse(status.agent.time) && { certificateExpired: true }),
    snapshotTime: status.snapshots?.duration_ms ?? null,
    ...(status.held_client_ms_ago !== undefined && { heldClientAgo: status.held_client_ms_ago }),
    init,
    ...(peers && { keyRevision: peers.has_keys ? (peers.state?.revision ?? null) : null }),
  };
}
