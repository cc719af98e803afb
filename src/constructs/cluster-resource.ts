import type { IResolvable, TerraformResource } from 'cdktf';

/** The resource `quorate_cluster`. Its attributes are references that Terraform resolves. */
export interface ClusterResource extends TerraformResource {
  readonly id: string;
  /** Id that the engine gave the cluster; it never changes. */
  readonly clusterId: string;
  /** False if the last refresh found the cluster to differ from the configuration. */
  readonly converged: IResolvable;
  /** Slots whose machine was found stopped or gone. */
  readonly down: IResolvable;
  /** Engine settings that were found to differ from the configuration. */
  readonly drift: IResolvable;
  /** Steps of the planned change; an empty list if there is nothing to do. */
  readonly membershipPlan: IResolvable;

  readonly environment: string;
  readonly name: string;
  readonly engine: IResolvable;
  readonly engineOptions: IResolvable;
  readonly seal: IResolvable;
  readonly formerSeal: IResolvable;
  readonly custody: IResolvable;
  readonly balancerAddress: string;
  readonly names: IResolvable;
  readonly namesCertificate: IResolvable;
  readonly port: number;
  readonly settings: IResolvable;
  readonly members: IResolvable;
  readonly snapshots: IResolvable;
  readonly audit: IResolvable;
  readonly proxy: IResolvable;
  readonly caCertificates: string;
  readonly autopilot: IResolvable;
  readonly policies: IResolvable;
  readonly authMethods: IResolvable;
  readonly hook: IResolvable;
  readonly standbyOf: string;
  readonly allowUnknownVersionPair: IResolvable;
  readonly deletionProtection: IResolvable;
}
