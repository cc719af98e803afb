import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import type { Entry } from '../entry.js';

/** Inputs for declaring one server. */
export interface MachineRequest {
  /** Position of its node in the cluster: `a`, `b`, `c` … */
  readonly slot: string;
  /** One of the platform's `zones`. */
  readonly zone: string;
  /**
   * A name that no server had before, for example `prod-a-k3x90q2m`; a token. The old server still exists when its
   * successor is created, so put it into the name of everything that must be unique.
   */
  readonly name: string;
  /** For cloud-init, as plain text; a token. It must reach the server unchanged. */
  readonly userData: string;
}

/** What the callback has declared. */
export interface MachineAnswer {
  /** The server. */
  readonly resource: TerraformResource;
  /** IPv4 address of one of the server's own network interfaces, which the other nodes and this host reach. */
  readonly address: string;
  /**
   * The provider's id of the server. It must stay the same while the server exists, also after a restart.
   * @default the attribute `id` of `resource`
   */
  readonly id?: string;
}

/** Properties of a platform whose servers any Terraform provider creates. */
export interface MachinesPlatformProps {
  /** Failure domains: locations, racks, hypervisors. Slots are spread over them in turn. */
  readonly zones: readonly string[];
  /**
   * Declares the server of one slot, with a stock Debian 12 or 13, or Ubuntu 24.04 or 26.04, that has cloud-init. Every
   * resource in `scope` belongs to that one server: none is ever changed in place, and a change of any of them replaces
   * all, new before old. Declare networks, images and whatever else servers share outside.
   */
  readonly machine: (scope: Construct, request: MachineRequest) => MachineAnswer;
  /** How clients reach the cluster. */
  readonly entry: Entry;
  /**
   * Networks (CIDR) in which the servers have their addresses.
   * @default the private networks 10.0.0.0/8, 172.16.0.0/12 and 192.168.0.0/16
   */
  readonly members?: readonly string[];
  /**
   * Networks (CIDR) from which people and pipelines deploy and operate.
   * @default the private networks
   */
  readonly operators?: readonly string[];
  /**
   * Networks (CIDR) of clients, of a load balancer, and of Prometheus. A list that is
   * narrower than the default also needs `operators` and `members`.
   * @default the private networks
   */
  readonly clients?: readonly string[];
  /**
   * Shell command that asks the provider about a server that does not respond, and prints `running`, `stopped` or
   * `gone`. Deploys and `quorate heal` replace one that is stopped or gone; a command that fails, or takes more than 30
   * seconds, is ignored. It runs in the project's directory with the caller's environment and `QUORATE_MACHINE_NAME`,
   * `QUORATE_MACHINE_ID`, `QUORATE_MACHINE_ZONE` and `QUORATE_MACHINE_ADDRESS`. It is stored in Terraform's state, so
   * do not put secrets into it.
   * @default none: a server is lost when its provider has deleted it, or when you say so with `quorate node remove --lost`
   */
  readonly stateCommand?: string;
  /**
   * Shell command that prints what a server has written on its serial console; it runs like `stateCommand`. The host
   * key that cloud-init shows there is the only one that a deploy accepts.
   * @default none: the host key is verified with a one-time bootstrap token in the user data
   */
  readonly consoleCommand?: string;
  /**
   * Processor architecture of the servers. A change replaces the machines.
   * @default 'amd64'
   */
  readonly architecture?: 'amd64' | 'arm64';
}
