import type { ReachProps } from '../aws/index.js';
import type { CloudPlatformProps } from '../cloud/props.js';

/** An existing subnetwork with Private Google Access. It may be one of a Shared VPC. */
export interface GoogleSubnetProps {
  /** `projects/PROJECT/regions/REGION/subnetworks/NAME` */
  readonly id: string;
  /** `projects/PROJECT/global/networks/NAME`. Quorate adds firewall rules for its machines to it. */
  readonly network: string;
}

/** Properties of the Google Cloud platform. `peers` are written `projects/PROJECT/global/networks/NAME`. */
export interface GooglePlatformProps extends CloudPlatformProps {
  /** Id of the project. */
  readonly project: string;
  /** For example `europe-west1`. */
  readonly region: string;
  /**
   * Zones of the region. The slots are spread over them in turn.
   * @default a, b and c of the region; b, c and d in europe-west1 and us-east1
   */
  readonly zones?: readonly string[];
  /**
   * An existing subnetwork, instead of a new network.
   * @default a new network, connected to `peers`
   */
  readonly subnet?: GoogleSubnetProps;
  /**
   * Type of the machines. It must support Persistent Disks, and should not share a core. A change replaces the
   * machines.
   * @default 'n2-standard-2'; 't2a-standard-2' for arm64
   */
  readonly machineType?: string;
  /**
   * A custom image that boots by UEFI, for example one from `quorate image disk`. A change replaces the machines.
   * @default the newest Debian of `debian-cloud`
   */
  readonly image?: string;
  /**
   * Services with a public address that engines may connect to, if the network has a route or NAT for them. Private
   * ranges need no entry.
   * @default none
   */
  readonly reach?: readonly ReachProps[];
  /**
   * Labels for all resources that take any, in addition to Quorate's own. A change replaces the machines.
   * @default none
   */
  readonly labels?: Readonly<Record<string, string>>;
}
