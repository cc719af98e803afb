import type { Entry } from '../entry.js';
import type { ServiceProps } from '../service.js';

/** An existing server: Linux with systemd, and an SSH login that is root or may use `sudo`. */
export interface HostProps {
  /**
   * What `ssh` is given: an IPv4 address, a DNS name, or a `Host` that every operator has in `~/.ssh/config`. Another
   * name for the same server keeps its node; with `nodeAddresses`, that needs a `hostKey`.
   */
  readonly address: string;
  /**
   * IPv4 address of one of its interfaces, at which the other servers reach its node. A change replaces the node.
   * @default `address`, if that is an IPv4 address
   */
  readonly privateAddress?: string;
  /**
   * Failure domain: a rack, room or site.
   * @default its address
   */
  readonly zone?: string;
  /**
   * Runs its node in a container, on one of these unused IPv4 addresses in a subnet of the server. With two, a new node
   * runs alongside the old one. With one, nodes are replaced one at a time, and a cluster of three tolerates no failure
   * meanwhile. Either all hosts of an environment have them or none, from its first deploy on.
   * @default none: the node runs as services on the server's own address, and uses the ports 8210 to 8229
   */
  readonly nodeAddresses?: readonly string[];
  /**
   * Its public SSH host key, the line in `/etc/ssh/ssh_host_ed25519_key.pub`. Any other key is rejected.
   * @default the keys that `ssh` knows for it; without one the deploy fails
   */
  readonly hostKey?: string;
  /** @default the user that `ssh` chooses; with `nodeAddresses`, 'root' */
  readonly user?: string;
  /** Port of its SSH server. @default the port that `ssh` chooses; with `nodeAddresses`, 22 */
  readonly port?: number;
  /**
   * File with the private key of the login, relative to the project or to `~/`. Only its name is in the state.
   * @default the keys that `ssh` chooses. The keys of the SSH agent are always tried
   */
  readonly identityFile?: string;
  /**
   * Default gateway of its node, with `nodeAddresses`. A change replaces the node.
   * @default that of the server, if it is on the interface of `nodeAddresses`; else none
   */
  readonly gateway?: string;
  /** Absolute path of its certificate. A change replaces the node. @default that of `Certificate.onServers` */
  readonly tlsCertFile?: string;
  /** Absolute path of that certificate's key. A change replaces the node. @default that of `Certificate.onServers` */
  readonly tlsKeyFile?: string;
  /**
   * Where clients are redirected while its node is the leader (`api_addr`), with `Certificate.onServers` or `atProxy`.
   * A name of this server that its certificate has gets the node's port for redirects, 8215 or 8225. A URL is used as it
   * is, and all standbys then answer with an error instead of a redirect. A change replaces the node.
   * @default its private IP address, or the proxy's URL
   */
  readonly apiAddress?: string;
}

/** A port on 127.0.0.1 of every server. */
export interface LoopbackListenerProps {
  /** It may be the cluster's `port`, which then has this meaning on loopback only. */
  readonly port: number;
  /**
   * Whether it has the same certificate as the cluster's `port`.
   * @default false: plain HTTP
   */
  readonly tls?: boolean;
}

/** A server outside the cluster: Linux with systemd, and an SSH login that is root or may use `sudo`. */
export interface OutsideServerProps {
  /** What `ssh` is given: an IPv4 address, a DNS name, or a `Host` that every operator has in `~/.ssh/config`. */
  readonly address: string;
  /** Its public SSH host key, the line in `/etc/ssh/ssh_host_ed25519_key.pub`. Any other key is rejected. */
  readonly hostKey: string;
  /** @default the user that `ssh` chooses */
  readonly user?: string;
  /** Port of its SSH server. @default the port that `ssh` chooses */
  readonly port?: number;
}

/** The server that has the store and the Terraform state, and runs the service. It also takes {@link ServiceProps}. */
export interface OperationsHostProps extends OutsideServerProps, ServiceProps {
  /**
   * The IPv4 address from which the cluster's servers see it connect. They accept the service's key from no other.
   * @default the source address of its route to each
   */
  readonly privateAddress?: string;
}

/** The server that gets a copy of every snapshot, in `/srv/quorate-backup/ENVIRONMENT`. */
export interface BackupServerProps extends OutsideServerProps {
  /** DNS name or IPv4 address at which the nodes and the service reach it. @default `address` */
  readonly privateAddress?: string;
  /** Port of its SSH server at that address. @default `port`, or 22 */
  readonly privatePort?: number;
  /** Name of the nodes' SSH key for it. A new name rotates the key. @default '1' */
  readonly keyId?: string;
}

/**
 * Properties of a platform of existing servers. A change replaces the nodes, unless it is one of the networks, `Entry.at`,
 * `operationsHost` or `backupServer`.
 */
export interface HostsPlatformProps {
  /** Only for hosts without `nodeAddresses`. @default the store stays where it is, and no service is installed */
  readonly operationsHost?: OperationsHostProps;
  /** Needs `snapshots` without `copyTo`. @default that of `copyTo`, if any */
  readonly backupServer?: BackupServerProps;
  /**
   * How clients reach the cluster. Hosts with `nodeAddresses` need one, and only they can have `Entry.virtualIp`.
   * @default the servers' own addresses: the cluster's `port` on each leads to its current node
   */
  readonly entry?: Entry;
  /**
   * Networks (CIDR) from which deploys and commands reach the nodes.
   * @default the private networks 10.0.0.0/8, 172.16.0.0/12 and 192.168.0.0/16; with narrower `clients`, only SSH
   */
  readonly operators?: readonly string[];
  /**
   * Networks (CIDR) from which clients and load balancers reach the nodes. With `nodeAddresses`, a list that is
   * narrower than the default also needs `operators` and `members`.
   * @default the private networks
   */
  readonly clients?: readonly string[];
  /**
   * Networks (CIDR) from which nodes accept other nodes. With `nodeAddresses`, deploy a new network before you add its
   * first host. Without them, the listed servers are always accepted, and these networks in addition.
   * @default with `nodeAddresses` the private networks, else none
   */
  readonly members?: readonly string[];
  /**
   * Files on the servers that your own audit devices write to (`file_path`). They keep their owner and mode, and can be
   * rotated without a signal. Only without `nodeAddresses`.
   * @default none: an engine can write only to its node's directory
   */
  readonly auditFiles?: readonly string[];
  /**
   * A further port for clients on the servers themselves. Only without `nodeAddresses`.
   * @default none: they use the cluster's `port` and its certificate
   */
  readonly loopbackListener?: LoopbackListenerProps;
  /** Processor architecture of the servers. @default 'amd64' */
  readonly architecture?: 'amd64' | 'arm64';
}
