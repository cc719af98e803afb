// What a cluster on AWS offers to the rest of a stack. The types fit the constructs of either package of bindings.
import type { TerraformResource } from 'cdktf';
import type { PeerLike } from './peer.js';

/** Who may connect to a cluster. */
export interface Connections {
  /**
   * Admits these clients to the load balancer. That replaces no machine. Without `clients`, the first call ends the
   * default, which admits the whole VPC. Their own security groups have to allow the connection too.
   */
  readonly allowFrom: (...clients: readonly PeerLike[]) => void;
  /** Does what the option `outboundHttps` does. */
  readonly allowOutboundHttps: () => void;
}

/** A construct of the AWS provider. */
export interface AwsResource extends TerraformResource {
  readonly id: string;
  readonly arn: string;
}

/** An `IamRole`. */
export interface AwsRole extends AwsResource {
  readonly name: string;
}

/** An `S3Bucket`. */
export interface AwsBucket extends AwsResource {
  readonly bucket: string;
}

/** An `Lb`. */
export interface AwsLoadBalancer extends AwsResource {
  readonly dnsName: string;
  readonly zoneId: string;
}

/** The network of a cluster, whether it was created or given. Every value may be a token. */
export interface AwsNetwork {
  readonly vpcId: string;
  readonly cidr: string;
  /** One subnet per zone, in the order of the zones. */
  readonly subnetIds: readonly string[];
  /** CIDRs of these subnets, in the same order. */
  readonly subnetCidrs: readonly string[];
  /** Route tables of these subnets; a token for the whole list, unless the stack lists them. */
  readonly routeTableIds: readonly string[];
}

/** What `Platform.aws` has declared. A part is undefined where the stack needs none, or specifies its own. */
export interface AwsResources {
  readonly network: AwsNetwork;
  /** The `SecurityGroup` of the nodes, for example to admit them to a database. */
  readonly nodeSecurityGroup: AwsResource;
  /** The `SecurityGroup` of the load balancer. */
  readonly loadBalancerSecurityGroup: AwsResource;
  /** The role of the instances, which only the agent uses. */
  readonly nodeRole: AwsRole;
  /** The role of the engines, for example for the permissions of the AWS secrets engine. */
  readonly engineRole: AwsRole;
  readonly loadBalancer: AwsLoadBalancer;
  /** The load balancer's `LbTargetGroup`. */
  readonly targetGroup: AwsResource;
  readonly publicLoadBalancer: AwsLoadBalancer | undefined;
  /** The `KmsKey` that unseals the cluster. */
  readonly sealKey: AwsResource | undefined;
  /** The `KmsKey` that encrypts the buckets. */
  readonly storageKey: AwsResource | undefined;
  readonly snapshotBucket: AwsBucket | undefined;
  /** The bucket of `auditDays`. */
  readonly auditBucket: AwsBucket | undefined;
  /** The private `Route53Zone` with the cluster's name. */
  readonly zone: AwsResource | undefined;
  /** The `Instance` block, which has a `for_each` over the slots. */
  readonly instances: TerraformResource;
  /** Their `LaunchTemplate`. A change replaces the machines. */
  readonly launchTemplate: AwsResource;
}
