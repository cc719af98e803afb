import type { SealType } from '../../schema/index.js';
import type { InPlaceRecord } from './in-place.js';

/** What operations remember of one node, because no single observation shows it. Times are in ms since the epoch. */
export interface NodeRecord {
  /** When the node was asked to join. If it is set, data that the join left behind may be wiped. */
  readonly joinAskedAt: number | null;
  /** When its engine was last started. An operation tries that once; if it does not help, a person has to look. */
  readonly startAskedAt: number | null;
  /** The seal that a migration started the node with; null again once the storage's new seal is recorded. */
  readonly sealAsked: SealType | null;
  /** When this operation first wiped the node. */
  readonly resetAskedAt: number | null;
  /** When the node was first seen as a member; the deadline of its gate counts from here. */
  readonly memberSince: number | null;
  /** When the node last came clearly nearer to the leader, and how many log entries it was behind then. */
  readonly nearest: { readonly lag: number; readonly at: number } | null;
  /** Since when every observation found the node in sync with the leader. */
  readonly inSyncSince: number | null;
  /** Since when every observation found its agent answering and its engine silent. */
  readonly silentSince: number | null;
  /** When a write through this node succeeded, without redirects. */
  readonly writeProvenAt: number | null;
  /** Why a gate turned the node down; final for this operation. */
  readonly gateFailure: string | null;
  readonly withdrawnAt: number | null;
  readonly promoteAskedAt: number | null;
  readonly demoteAskedAt: number | null;
  readonly removeAskedAt: number | null;
  /** First and last of the consecutive observations in which the active node's configuration did not list the node. */
  readonly absentSince: number | null;
  readonly absentSeenAt: number | null;
}

/** Keeps joiners from voting on Vault Community, as long as this node leads and autopilot has this setting. */
export interface HoldRecord {
  readonly leader: string;
  readonly seconds: number;
}

/** A decision to take out these new nodes again. It holds as long as they are the ones that the stack asks for. */
export interface RollbackRecord {
  readonly by: 'gate' | 'operator';
  readonly reason: string;
  readonly nodes: readonly string[];
}

/** An operator's consent to go back to this older version, which ends with restoring this snapshot. */
export interface DowngradeRecord {
  readonly by: string;
  /** Id of the snapshot. */
  readonly snapshot: string;
  readonly version: string;
  /** Whether the snapshot has been restored. */
  readonly done: boolean;
}

/** A recovery in progress: one node is in the engine's recovery mode, or continues alone, and all others are stopped. */
export interface RecoveryRecord {
  readonly by: string;
  readonly node: string;
  /** ISO 8601. */
  readonly since: string;
  /** Only while a lost quorum is recovered: the node that continues, the others that hold data, and the lost ones. */
  readonly quorum?: {
    readonly node: string;
    readonly others: readonly string[];
    readonly lost: readonly string[];
    readonly text: string;
  };
}

/** A failover to a non-voter. */
export interface TakeoverRecord {
  /** `user@host` of the operator. */
  readonly by: string;
  /** ISO 8601. */
  readonly since: string;
  /** The non-voter whose data the cluster continues with. */
  readonly node: string;
  /** 1 for the first failover of this cluster. */
  readonly number: number;
  /**
   * `apart`: the non-voter leads alone, and the key of its cluster port is deleted. `done`: it serves. `abandoned`: it was
   * lost before that.
   */
  readonly state: 'chosen' | 'apart' | 'done' | 'abandoned';
  /** The non-voter's last entry, how many more the leader was heard to have, and until when nothing is missing. */
  readonly loss: { readonly index: number; readonly entries: number; readonly completeAt: string | null };
}

/**
 * A running cluster that Quorate did not create and that the machines of this environment join. While this is set, no
 * deploy changes them, and nothing is initialized.
 */
export interface JoiningRecord {
  /** `user@host` of the operator. */
  readonly by: string;
  /** ISO 8601. */
  readonly since: string;
  /** API address of one of its members. */
  readonly address: string;
  /** CA of its members' certificates (PEM). */
  readonly ca: string;
  readonly clusterId: string;
  /** Its members before the first of our machines joined. */
  readonly members: readonly { readonly id: string; readonly address: string }[];
  /** Its own stabilization time, as the engine writes it (`10s`). It is set again when our machines may vote. */
  readonly stabilization: string;
  /** Its shares, encrypted to the lab's own key. None where people keep them. */
  readonly messages: readonly string[];
  /** Whether its members run on the servers of our nodes. @default false */
  readonly isInPlace?: boolean;
  /** The members that are recovering the quorum which a lost server has taken with it. @default none are */
  readonly survivors?: readonly string[] | undefined;
}

/** One server of the Raft configuration. */
export interface RaftServer {
  readonly id: string;
  /** Host and cluster port. */
  readonly address: string;
  readonly voter: boolean;
  /** Whether autopilot finds it healthy; null when autopilot has not judged it yet. */
  readonly healthy: boolean | null;
}

/**
 * What operations remember, kept in the environment store. The cluster itself decides what is true: losing all of this
 * costs time (gates run again), never quorum.
 */
export interface OperationState {
  readonly nodes: Readonly<Record<string, NodeRecord>>;
  /**
   * The nodes that a rollback returns to: those of the last converged plan, without the ones that a later scale-down
   * removed. Null before the first converged plan.
   */
  readonly established: readonly string[] | null;
  /** The most voters that a converged plan ever had; from three on law 1 applies. */
  readonly peakVoters: number;
  /** The Raft configuration that an active node reported last; without a leader it tells whom to unseal first. */
  readonly lastServers: readonly RaftServer[];
  /** What the plan is waiting for, and since when. */
  readonly waiting: { readonly key: string; readonly since: number } | null;
  readonly hold: HoldRecord | null;
  /** The rollout or seal migration for which a verified snapshot was taken. */
  readonly snapshotFor: string | null;
  /** The rollout whose new version led a copy of that snapshot and served everything in it. */
  readonly triedFor: string | null;
  /** When the last such snapshot was started, and when it was complete. */
  readonly snapshotTime: { readonly from: number; readonly to: number | null } | null;
  readonly hookDoneFor: string | null;
  /** Why the hook of this operation turned the new nodes down. */
  readonly hookFinding: string | null;
  /** The version that may come to lead for the first time; recorded before the step that makes it possible. */
  readonly noReturnIntent: string | null;
  readonly lastLeadershipMoveAt: number | null;
  readonly rollback: RollbackRecord | null;
  /** Set when an operator accepted what is lost by going back after the point of no return. */
  readonly returnTo: DowngradeRecord | null;
  /** While this is set, only the recovery commands may change the cluster. */
  readonly recovery: RecoveryRecord | null;
  /** Nodes that the operator declared lost by name (law 9). */
  readonly declaredLost: readonly string[];
  /** Whether the cluster was destroyed on purpose. Its machines may then be stopped. */
  readonly dissolved: boolean;
  /** The environment that took this cluster over. Two clusters with the same data must never run. */
  readonly movedTo: string | null;
  /** The foreign cluster that our machines are members of, or are about to join. */
  readonly joining: JoiningRecord | null;
  /** The installation that was on the servers before their nodes. @default none */
  readonly inPlace?: InPlaceRecord | undefined;
  /** Whether the nodes of the secondary site are to vote, and those of the first to follow: after a failover. */
  readonly secondLeads: boolean;
  /** Nodes that may have data from before a failover. Nothing that they say counts until they are wiped. */
  readonly stale: readonly string[];
  /** The last failover to a non-voter. */
  readonly takeover: TakeoverRecord | null;
  /** Snapshots on former members for which no member has disk space. The next plan asks to delete them (law 18). */
  readonly strandedSnapshots: readonly string[];
  /** Those of them whose deletion was in a plan that has been applied. */
  readonly discardedSnapshots: readonly string[];
}

/** What is remembered of a node before anything has happened to it. */
export const NO_NODE_RECORD: NodeRecord = {
  joinAskedAt: null,
  startAskedAt: null,
  sealAsked: null,
  resetAskedAt: null,
  memberSince: null,
  nearest: null,
  inSyncSince: null,
  silentSince: null,
  writeProvenAt: null,
  gateFailure: null,
  withdrawnAt: null,
  promoteAskedAt: null,
  demoteAskedAt: null,
  removeAskedAt: null,
  absentSince: null,
  absentSeenAt: null,
};

/** The memory of an environment that has never been deployed. */
export const NO_OP_STATE: OperationState = {
  nodes: {},
  established: null,
  peakVoters: 0,
  lastServers: [],
  waiting: null,
  hold: null,
  snapshotFor: null,
  triedFor: null,
  snapshotTime: null,
  hookDoneFor: null,
  hookFinding: null,
  noReturnIntent: null,
  lastLeadershipMoveAt: null,
  rollback: null,
  returnTo: null,
  recovery: null,
  declaredLost: [],
  dissolved: false,
  movedTo: null,
  joining: null,
  secondLeads: false,
  stale: [],
  takeover: null,
  strandedSnapshots: [],
  discardedSnapshots: [],
};

/** An operator's request that nothing changes until somebody resumes the environment. */
export interface Pause {
  /** `user@host`. */
  readonly by: string;
  /** ISO 8601. */
  readonly since: string;
}

/** State of the user's hook for this rollout; `finding` says why it turned the new nodes down. */
export type HookState =
  | { readonly state: 'running' | 'passed'; readonly rollout: string }
  | { readonly state: 'failed'; readonly rollout: string; readonly finding: string };

/** Whether the node was removed and has not been seen as a member since. */
export function hasLeft(opState: OperationState, id: string): boolean {
  const { removeAskedAt, absentSince } = opState.nodes[id] ?? NO_NODE_RECORD;
  return removeAskedAt !== null && absentSince !== null;
}

/** Whether a failover to a non-voter has begun, and that non-voter does not serve yet. */
export function isTakingOver({ takeover }: OperationState): boolean {
  return takeover?.state === 'chosen' || takeover?.state === 'apart';
}
