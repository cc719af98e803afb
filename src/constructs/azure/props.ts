import type { ReachProps } from '../aws/index.js';
import type { CloudPlatformProps } from '../cloud/props.js';

/** Properties of the Azure platform. */
export interface AzurePlatformProps extends CloudPlatformProps {
  /** Id of the subscription, in Azure's public cloud. */
  readonly subscription: string;
  /** A region with availability zones, by its short name, for example `westeurope`. */
  readonly region: string;
  /**
   * Availability zones. The slots are spread over them in turn.
   * @default ['1', '2', '3']
   */
  readonly zones?: readonly string[];
  /**
   * Name of an existing resource group for everything that Quorate creates.
   * @default a new one, `quorate-ENVIRONMENT`
   */
  readonly resourceGroup?: string;
  /**
   * Id of an existing subnet, instead of a new network.
   * @default a new network, connected to `peers`
   */
  readonly subnet?: string;
  /**
   * Size of the machines. It must support Premium SSDs, and should not be burstable (B series). A change replaces the
   * machines.
   * @default 'Standard_D2s_v5'; 'Standard_D2ps_v5' for arm64
   */
  readonly size?: string;
  /**
   * Id of a custom generalized image with cloud-init, for example one from `quorate image disk`. A change replaces the
   * machines.
   * @default the newest Debian of the marketplace
   */
  readonly image?: string;
  /**
   * Services outside the cluster's subnet that engines may connect to.
   * @default none
   */
  readonly reach?: readonly ReachProps[];
  /**
   * Tags for all resources, in addition to Quorate's own. A change replaces the machines.
   * @default none
   */
  readonly tags?: Readonly<Record<string, string>>;
}
