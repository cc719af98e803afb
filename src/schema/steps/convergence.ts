import type { SealType } from '../../protocol/index.js';

/** What a `wait` step waits for. The executor only observes again; the planner decides when the wait is over. */
export type WaitReason =
  | 'agent'
  | 'first-log'
  | 'unsealed'
  | 'leader'
  | 'live'
  | 'leader-age'
  | 'sync'
  | 'stabilization'
  | 'healthy-target'
  | 'hook'
  | 'voter'
  | 'non-voter'
  | 'drained'
  | 'leadership-spacing'
  | 'new-leader'
  | 'removal-confirmed';

/** The engine's autopilot settings, times in whole seconds: the engine reads anything below one second as zero. */
export interface AutopilotSettings {
  /** Off during every operation: it counts joining non-voters, and removed a dead voter too early (measured). */
  readonly cleanupDeadServers: boolean;
  readonly deadServerLastContactThreshold: number;
  readonly lastContactThreshold: number;
  readonly maxTrailingLogs: number;
  readonly minQuorum: number;
  /** How long a joiner must be healthy before it gets a vote. On Vault Community this holds joiners back. */
  readonly serverStabilizationTime: number;
}

/**
 * One thing to do. Every step may be repeated after a crash or a lost reply: it first checks whether it has already
 * taken effect.
 */
export type Step =
  /** Enrols the machine if need be and delivers its runtime configuration; never restarts a running engine. */
  | { readonly type: 'configure'; readonly node: string }
  /** Records the intent, has the agent initialize, keeps the encrypted reply in custody; can resume at any point. */
  | { readonly type: 'initialize'; readonly node: string }
  /** Records in custody which cluster the keys belong to. */
  | { readonly type: 'confirm-keys'; readonly clusterId: string }
  /** Opens the listener to clients and restarts the engine for it, which is also how a joiner unseals fastest. */
  | { readonly type: 'open'; readonly node: string }
  /** With the root token: sets up audit, policies and certificate logins, proves the operator's login, revokes root. */
  | { readonly type: 'secure'; readonly node: string }
  /** Corrects the engine's settings where they differ from the declared ones: audit first, then policies and logins. */
  | { readonly type: 'keep-settings'; readonly differences: readonly string[] }
  /** Asks a closed, empty node to join; as a non-voter where the engine has them. */
  | { readonly type: 'join'; readonly node: string; readonly leader: string; readonly nonVoter: boolean }
  /** Unseals a node with shares that the environment can decrypt itself. */
  | { readonly type: 'unseal'; readonly node: string }
  /** Starts an engine whose process is stopped. */
  | { readonly type: 'start'; readonly node: string }
  /** Restarts an engine that runs and answers nothing, or gets no log. With `ifHung`, one that is merely slow is spared. */
  | { readonly type: 'wake'; readonly node: string; readonly ifHung?: true }
  /** Restarts an engine in place, so that it uses its new configuration. */
  | { readonly type: 'restart'; readonly node: string }
  /**
   * Stops the engine, wipes its data, then removes the node from raft if `member`; the engine ends up stopped, or
   * closed and empty. In this order, because `retry_join` brings back a removed node that still runs.
   */
  | { readonly type: 'reset'; readonly node: string; readonly member: boolean }
  /** Keeps joiners from voting through the stabilization time: whole seconds, no longer than the leader has led. */
  | { readonly type: 'hold'; readonly seconds: number; readonly leader: string }
  /** Lets held joiners become voters. */
  | { readonly type: 'release' }
  /** Sets the autopilot settings for the time between operations. */
  | { readonly type: 'settle'; readonly settings: AutopilotSettings }
  /** Writes through the node with redirects off: a certificate login whose token is revoked again. */
  | { readonly type: 'prove'; readonly node: string }
  /** Makes the agent's `/ready` succeed, so that the load balancer sends traffic. */
  | { readonly type: 'admit'; readonly node: string }
  /** Admits a follower: its agent treats it as a member, and `/ready` fails. */
  | { readonly type: 'follow'; readonly node: string }
  /** Makes the agent's `/ready` fail, so that the load balancer drains the node. */
  | { readonly type: 'withdraw'; readonly node: string }
  | { readonly type: 'promote'; readonly node: string }
  | { readonly type: 'demote'; readonly node: string; readonly beforeStepDownOf?: string }
  /** Takes leadership from this node, once. `redirectsTo` is on its server, and gets the clients that are redirected to it. */
  | { readonly type: 'step-down'; readonly node: string; readonly redirectsTo?: string }
  /** Removes a peer from the raft configuration; its process keeps running until the removal is confirmed. `finding` says why a new voter failed verification. */
  | {
      readonly type: 'remove';
      readonly node: string;
      readonly finding?: string;
      readonly isLeader?: true;
      /** No server may fail from this step until that leader has left, so its checks come first. */
      readonly beforeStepDownOf?: string;
      /** Its server remains a member, so wiping it takes the place of a rotation of the peer seal's key. */
      readonly isReplacedInPlace?: true;
    }
  /** Stops and wipes a machine that is in no Terraform state, once it is confirmed to be no member. */
  | { readonly type: 'sweep'; readonly node: string }
  /** Takes the pre-upgrade snapshot and verifies it. */
  | { readonly type: 'snapshot'; readonly rollout: string }
  /**
   * Has the new version lead an isolated copy of the pre-upgrade snapshot, and checks that every mount answers.
   * `from` is the current version, if the only reason is that Quorate does not know the new release.
   */
  | { readonly type: 'try-version'; readonly engine: string; readonly rollout: string; readonly from?: string }
  /** Restores a snapshot of this cluster; the last step on the way back to an older version. */
  | { readonly type: 'restore'; readonly snapshot: string }
  /** Starts the user's hook between trust gate and promotion. The operation goes on while the hook runs. */
  | { readonly type: 'hook'; readonly rollout: string }
  /** Records that a node of this version may soon lead, before that can happen. */
  | { readonly type: 'intend'; readonly version: string }
  /** Records the decision to take these new nodes out again. */
  | { readonly type: 'roll-back'; readonly nodes: readonly string[]; readonly reason: string }
  /** Restarts one node with another seal. Until the leader has migrated the storage, it is unsealed with `migrate`. */
  | { readonly type: 'migrate-seal'; readonly node: string; readonly from: string; readonly to: SealType }
  /** Records the seal of the storage, and with it whether the shares in custody are unseal or recovery shares. */
  | { readonly type: 'record-seal'; readonly seal: SealType }
  /** Gives these nodes the keys of the peer seal, and tells the other members to answer them. */
  | { readonly type: 'give-seal-key'; readonly nodes: readonly string[] }
  /** Gives these nodes, and no others, the key of the peer seal's generation after `from`. */
  | { readonly type: 'rotate-seal-key'; readonly from: number; readonly nodes: readonly string[] }
  /** Changes nothing: the executor observes again soon. */
  | { readonly type: 'wait'; readonly until: WaitReason; readonly nodes: readonly string[] };

export type StepType = Step['type'];
