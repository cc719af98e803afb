// What a cluster on Azure or Google Cloud offers to the rest of a stack. Read an attribute with `getStringAttribute`.
import type { TerraformResource } from 'cdktf';

/** What `Platform.azure` has declared. A part is undefined where the stack needs none, or specifies its own. */
export interface AzureResources {
  readonly resourceGroupName: string;
  readonly virtualNetworkId: string;
  readonly subnetId: string;
  /** The `azurerm_network_security_group` of the nodes. */
  readonly securityGroup: TerraformResource;
  /** The `azurerm_user_assigned_identity` of the agents. */
  readonly nodeIdentity: TerraformResource;
  /** The `azurerm_user_assigned_identity` of the engines. */
  readonly engineIdentity: TerraformResource;
  /** The `azurerm_lb`. */
  readonly loadBalancer: TerraformResource;
  /** The `azurerm_key_vault` with the seal key. */
  readonly keyVault: TerraformResource | undefined;
  /** The `azurerm_storage_account` of the snapshots. */
  readonly snapshotStorage: TerraformResource | undefined;
}

/** What `Platform.google` has declared. A part is undefined where the stack needs none, or specifies its own. */
export interface GoogleResources {
  readonly networkId: string;
  readonly subnetworkId: string;
  /** The `google_service_account` of the instances, by which firewall rules select them. */
  readonly nodeServiceAccount: TerraformResource;
  /** The `google_service_account` of the engines. */
  readonly engineServiceAccount: TerraformResource;
  /** The `google_compute_forwarding_rule` of the load balancer. */
  readonly loadBalancer: TerraformResource;
  /** The `google_kms_crypto_key` that unseals the cluster. */
  readonly sealKey: TerraformResource | undefined;
  /** The `google_storage_bucket` of the snapshots. */
  readonly snapshotBucket: TerraformResource | undefined;
}
