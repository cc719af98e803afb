import type { Audit } from './audit.js';
import type { AuthMethodProps } from './auth-method.js';
import type { AutopilotProps } from './autopilot.js';
import type { Certificate } from './certificate.js';
import type { Custody } from './custody.js';
import type { Engine } from './engine.js';
import type { FollowersProps } from './followers.js';
import type { RolloutHookProps } from './hook.js';
import type { MachineImageProps } from './image.js';
import type { Platform } from './platform.js';
import type { ProxyProps } from './proxy.js';
import type { Seal } from './seal.js';
import type { Snapshots } from './snapshots.js';

/** Properties of a cluster. */
export interface HaClusterProps {
  readonly engine: Engine;
  readonly platform: Platform;
  /**
   * What to add to the standard image of the machines.
   * @default nothing
   */
  readonly image?: MachineImageProps;
  /**
   * Number of nodes: 1 (development), 3, 5 or 7. After a failover to `followers`, 0 gives the first place up.
   * @default 3
   */
  readonly nodes?: number;
  /**
   * Nodes in a secondary site that get every write and never vote. If the first place is lost,
   * `quorate failover ENV --to-followers` makes them the cluster. Needs OpenBao.
   * @default none
   */
  readonly followers?: FollowersProps;
  /**
   * How the cluster's root key is protected, and how nodes unseal.
   * @default `Seal.transit()` on the local platform, a new KMS key on AWS
   */
  readonly seal?: Seal;
  /**
   * Who holds the shares of the key.
   * @default `Custody.lab()` on the local platform; required on other platforms
   */
  readonly custody?: Custody;
  /**
   * Whether `quorate destroy` is refused. To destroy the cluster, first deploy once with `false`.
   * @default true
   */
  readonly deletionProtection?: boolean;
  /**
   * Names of your own under which clients know the cluster, for example `vault.example.com`; DNS names or IPv4
   * addresses. Every node's certificate carries them, and `quorate env` prints the first one that leads to the load
   * balancer. The DNS records are yours. A change restarts nothing.
   * @default only those of the load balancer
   */
  readonly names?: readonly string[];
  /**
   * Certificate that clients see under `names`, from a CA that they trust already. Nodes and operators go on
   * using the cluster's own CA. A stack that gets one, or loses it, restarts its nodes one at a time; on
   * AWS it replaces them.
   * @default certificates of the cluster's own CA
   */
  readonly certificate?: Certificate;
  /**
   * Port on which the load balancer takes clients, 1 to 65535. Nodes serve on 8200 in any case. A change ends the
   * connections of clients.
   * @default 8200
   */
  readonly port?: number;
  /**
   * The engine's `performance_multiplier`, 1 to 10: how long nodes wait for a silent leader before an election, in
   * multiples of one second. 1 suits a network with low latency. Agents and deploys wait that many times as long for a node,
   * too, up to three times.
   * @default 1
   */
  readonly performanceMultiplier?: number;
  /**
   * Whether nodes serve the engine's web UI, if the binary contains it.
   * @default false
   */
  readonly ui?: boolean;
  /**
   * Whether standbys of OpenBao answer reads themselves. That spreads the work of reading over all nodes, but a client may
   * read what was there before its own last write. Standbys of Vault always ask the leader. A change restarts the nodes, one
   * after the other.
   * @default false: the leader answers every read
   */
  readonly standbyReads?: boolean;
  /**
   * Largest entry of the storage in bytes, the engine's `max_entry_size`: 1048576 (1 MiB) to 33554432. A secret that is
   * refused as too large needs more; entries far above 1 MiB delay heartbeats. A change restarts the nodes, one after the
   * other.
   * @default 1048576, that of the engine
   */
  readonly maxEntrySize?: number;
  /**
   * Schedule on which the leader takes snapshots.
   * @default none: snapshots are taken only by `quorate snapshot take` and before upgrades and restores
   */
  readonly snapshots?: Snapshots;
  /**
   * Where the nodes ship their audit logs. Each node also keeps about 300 MB of its own log on disk.
   * @default nowhere
   */
  readonly audit?: Audit;
  /**
   * Proxy for what the nodes reach outside of their cluster. A change restarts the nodes, one at a time.
   * @default none: nodes reach everything directly
   */
  readonly proxy?: ProxyProps;
  /**
   * Autopilot settings of the engine while no deploy runs.
   * @default the defaults of `AutopilotProps`
   */
  readonly autopilot?: AutopilotProps;
  /**
   * Policies (HCL) by name. A change made manually shows up in `quorate diff`, and the next deploy reverts it. A policy
   * that you remove here is deleted. Policies that were never listed here are left alone.
   * @default only those of Quorate's own roles
   */
  readonly policies?: Readonly<Record<string, string>>;
  /**
   * Auth methods by path. Changes made manually are reverted as for policies. A method that you remove here is disabled,
   * with all its roles and settings.
   * @default only Quorate's own certificate logins
   */
  readonly authMethods?: Readonly<Record<string, AuthMethodProps>>;
  /**
   * Your own check of the new nodes in a rollout. The command runs after Quorate has checked them and before they
   * become voters. Any exit code but 0 rolls the rollout back, or stops it where it is if it cannot be rolled back.
   * @default none
   */
  readonly hook?: RolloutHookProps;
  /**
   * Not available: replication between clusters needs Vault Enterprise. Instead, copy snapshots to object storage, keep
   * a second environment with `standbyOf`, and switch to it with `quorate failover`.
   */
  readonly replication?: never;
  /**
   * Makes these machines a standby for the cluster of the environment with this name. They stay uninitialized until
   * `quorate failover` restores that cluster's newest snapshot into them. After that the option has no effect and can
   * be removed. With `'outside'` they wait for `quorate adopt`, which brings a cluster that Quorate did not create.
   * @default none: these machines are a cluster of their own
   */
  readonly standbyOf?: string;
  /**
   * Allows an upgrade between two engine versions that are not known to work in one cluster, or to a release that this
   * version of Quorate does not know, without first trying the new version on a copy of the data. Needed, except for a
   * patch release, where such a copy is impossible: the seal key is in a cloud's key service, or people hold the
   * unseal shares. Version pairs that are known to fail are refused even so.
   * @default false
   */
  readonly allowUnknownVersionPair?: boolean;
  /**
   * Whether a deploy that changes members measures for how long writes are not acknowledged. The measurement logs in
   * five times a second, twenty times while leadership moves, and uses none of your mounts.
   * @default true
   */
  readonly measure?: boolean;
}

/** Their names, for programs whose types nobody checks: `tsx` and JavaScript take whatever is written. */
export const PROPERTIES: Readonly<Record<keyof HaClusterProps, true>> = {
  engine: true,
  platform: true,
  image: true,
  nodes: true,
  followers: true,
  seal: true,
  custody: true,
  deletionProtection: true,
  names: true,
  certificate: true,
  port: true,
  performanceMultiplier: true,
  ui: true,
  standbyReads: true,
  maxEntrySize: true,
  snapshots: true,
  audit: true,
  proxy: true,
  autopilot: true,
  policies: true,
  authMethods: true,
  hook: true,
  replication: true,
  standbyOf: true,
  allowUnknownVersionPair: true,
  measure: true,
};
