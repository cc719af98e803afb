/** Properties that the platforms of Azure and Google Cloud have in common. */
export interface CloudPlatformProps {
  /** Networks (CIDR) from which operators run deploys and commands, /8 at the widest. */
  readonly operators: readonly string[];
  /**
   * Networks (CIDR) of clients and of Prometheus, /8 at the widest.
   * @default the cluster's own
   */
  readonly clients?: readonly string[];
  /**
   * CIDR of the machines' subnet, /27 or wider. For an existing `subnet` it is required.
   * @default '10.20.0.0/24'
   */
  readonly cidr?: string;
  /**
   * Ids of your networks with which the cluster's new network is peered, in both directions. No machine has a public
   * address, so operators and clients come from there.
   * @default none: specify an existing `subnet`
   */
  readonly peers?: readonly string[];
  /**
   * Whether nodes may connect to TCP port 443 of any address, as logins with a public issuer need. In a network that
   * Quorate creates, this adds NAT, which is billed by the hour; your own needs its own NAT.
   * @default false
   */
  readonly outboundHttps?: boolean;
  /**
   * Processor architecture of the machines. A change replaces them.
   * @default 'amd64'
   */
  readonly architecture?: 'amd64' | 'arm64';
  /**
   * Size of each machine's SSD in GiB, 30 or more. The engine's data is on it, and larger ones are faster. A change
   * replaces the machines.
   * @default 128 on Azure. On Google Cloud 40 for a new cluster, whose upgrade then fits a quota of 500 GB; a deployed
   *   one keeps its size
   */
  readonly diskSize?: number;
  /**
   * Number of days for which nobody can delete or replace a copy of a snapshot. It cannot be lowered or removed. On
   * Google Cloud the lock lasts at least as long as the retention of the snapshots.
   * @default 0: only the nodes cannot
   */
  readonly snapshotLockDays?: number;
  /**
   * Number of days for which the audit log is kept, below `audit/` in the storage of snapshots. No node can destroy it.
   * @default 365
   */
  readonly auditDays?: number;
  /**
   * 3 to 22 lower-case letters, digits and single dashes, from which the key and storage names are derived. Decide
   * before the first deploy: another name is another key.
   * @default the beginning of the environment's name, and a checksum of where it is
   */
  readonly uniqueName?: string;
}
