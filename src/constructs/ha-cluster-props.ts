import type { Audit } from './audit.js';
import type { AuthMethodProps } from './auth-method.js';
import type { AutopilotProps } from './autopilot.js';
import type { Certificate } from './certificate.js';
import type { ProxyProps } from './company-network.js';
import type { Custody } from './custody.js';
import type { Engine } from './engine.js';
import type { FollowersProps } from './followers.js';
import type { RolloutHookProps } from './hook.js';
import type { MachineImageProps } from './image.js';
import type { Platform } from './platform.js';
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
   * Number of nodes: 1 (development), 3, 5 or 7. After a failover to `followers`, 0 abandons the primary site.
   * @default 3
   */
  readonly nodes?: number;
  /**
   * Non-voters at a secondary site, which replicate every write. If the primary site is lost,
   * `quorate failover ENV --to-followers` promotes them. Needs OpenBao.
   * @default none
   */
  readonly followers?: FollowersProps;
  /**
   * How the cluster's root key is protected, and how nodes unseal.
   * @default `Seal.transit()` on the local platform, `Seal.peers()` on machines and hosts, and a new key in the clouds
   */
  readonly seal?: Seal;
  /**
   * Who holds the unseal or recovery shares.
   * @default `Custody.lab()` on the local platform; required on other platforms
   */
  readonly custody?: Custody;
  /**
   * Whether `quorate destroy` is refused. To destroy the cluster, first deploy once with `false`.
   * @default true
   */
  readonly deletionProtection?: boolean;
  /**
   * Custom DNS names or IPv4 addresses of the cluster, for example `vault.example.com`. Every node's certificate
   * carries them, and `quorate env` prints the first one that resolves to the load balancer. You manage the DNS
   * records. A change restarts nothing.
   * @default only those of the load balancer
   */
  readonly names?: readonly string[];
  /**
   * Certificate that clients see under `names`, from a CA that they trust already. Nodes and operators keep using the
   * cluster's own CA. Adding or removing it restarts the nodes one at a time; on AWS it replaces them.
   * @default certificates of the cluster's own CA
   */
  readonly certificate?: Certificate;
  /**
   * Port of the load balancer, 1 to 65535. Nodes always serve on 8200. A change closes client connections.
   * @default 8200
   */
  readonly port?: number;
  /**
   * The engine's `performance_multiplier`, 1 to 10: how long nodes wait for a silent leader before an election, in
   * multiples of one second. 1 suits a network with low latency. Agents and deploys wait that many times as long for a
   * node, too, up to three times.
   * @default 1
   */
  readonly performanceMultiplier?: number;
  /**
   * Whether nodes serve the engine's web UI, if the binary contains it.
   * @default false
   */
  readonly ui?: boolean;
  /**
   * Whether OpenBao standbys answer reads. That spreads the load, but a read after a write may be stale. Vault standbys
   * always forward reads. A change restarts the nodes, one at a time.
   * @default false: the leader answers every read
   */
  readonly standbyReads?: boolean;
  /**
   * Largest storage entry in bytes, the engine's `max_entry_size`: 1048576 (1 MiB) to 33554432. Raise it for large
   * secrets, but entries far above 1 MiB delay heartbeats. A change restarts the nodes, one at a time.
   * @default 1048576
   */
  readonly maxEntrySize?: number;
  /**
   * Schedule on which the leader takes snapshots.
   * @default none: snapshots are taken only by `quorate snapshot take` and before upgrades and restores
   */
  readonly snapshots?: Snapshots;
  /**
   * A further destination of the audit log, such as a log server.
   * @default only the archive: alongside the copies of the snapshots, or without any, on the nodes and in the store
   */
  readonly audit?: Audit;
  /**
   * Proxy for outbound HTTPS of the nodes, the service, and commands for this environment. A change restarts the
   * nodes, one at a time.
   * @default none: everything is reached directly
   */
  readonly proxy?: ProxyProps;
  /**
   * Private CAs that the nodes, the service, and commands for this environment trust in outbound connections, in
   * addition to the public and system CAs. PEM text of up to 12,000 characters: `readFileSync('ca.pem', 'utf8')`. A
   * change restarts the nodes, one at a time.
   * @default none
   */
  readonly caCertificates?: string;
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
   * Auth methods by path. Changes made manually are reverted as for policies. A method that you remove here is
   * disabled, with all its roles and settings.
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
   * be removed. With `'outside'` they wait for `quorate adopt`, which imports an existing cluster.
   * @default none: the machines form their own cluster
   */
  readonly standbyOf?: string;
  /**
   * Skips the trial of a new engine version on a copy of the data, so that nothing compares what clients and policies
   * may do. Set it for one deploy, after `quorate rehearse`, where the deploy requires a trial and no copy is possible:
   * the seal is PKCS#11, or people hold the unseal shares. Version pairs that are known to fail are still rejected.
   * @default false
   */
  readonly allowUnknownVersionPair?: boolean;
  /**
   * Whether a deploy that changes members measures the write gap. The measurement logs in
   * up to five times a second, twenty times while leadership moves, and uses none of your mounts.
   * @default true
   */
  readonly measure?: boolean;
}
