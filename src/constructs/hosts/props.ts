import type { Entry } from '../entry.js';

/** An existing server: Linux with systemd, and an SSH login that is root or may use `sudo` without a password. */
export interface HostProps {
  /** IPv4 address or DNS name at which deploys reach its SSH server. A change replaces its node. */
  readonly address: string;
  /**
   * Failure domain: a rack, room or site.
   * @default its address
   */
  readonly zone?: string;
  /**
   * Unused IPv4 addresses in a subnet of the server, one of which its node takes. With two, a new node runs alongside
   * the old one. With one, nodes are replaced one at a time, and a cluster of three tolerates no failure meanwhile.
   */
  readonly nodeAddresses: readonly string[];
  /**
   * Its public SSH host key, the line in `/etc/ssh/ssh_host_ed25519_key.pub`. Any other key is rejected.
   * @default its Ed25519 key in `~/.ssh/known_hosts` or `/etc/ssh/ssh_known_hosts`; without one the deploy fails
   */
  readonly hostKey?: string;
  /** @default 'root' */
  readonly user?: string;
  /** Port of its SSH server. @default 22 */
  readonly port?: number;
  /**
   * File with the private key of the login, relative to the project or to `~/`. Only its name is in the state.
   * @default `id_ed25519`, `id_ecdsa` and `id_rsa` in `~/.ssh`. The keys of the SSH agent are always tried
   */
  readonly identityFile?: string;
  /**
   * Default gateway of its node. A change replaces the node.
   * @default that of the server, if it is on the interface of `nodeAddresses`; else none
   */
  readonly gateway?: string;
}

/** Properties of a platform of existing servers. A change replaces the nodes, unless it is one of `Entry.at`. */
export interface HostsPlatformProps {
  /** How clients reach the cluster. */
  readonly entry: Entry;
  /**
   * Networks (CIDR) from which deploys and commands reach the nodes.
   * @default the private networks 10.0.0.0/8, 172.16.0.0/12 and 192.168.0.0/16
   */
  readonly operators?: readonly string[];
  /**
   * Networks (CIDR) from which clients and load balancers reach the nodes.
   * @default the private networks
   */
  readonly clients?: readonly string[];
  /**
   * Networks (CIDR) from which nodes accept other nodes. Deploy a new network before you add its first host.
   * @default the private networks
   */
  readonly members?: readonly string[];
  /** Processor architecture of the servers. @default 'amd64' */
  readonly architecture?: 'amd64' | 'arm64';
}
