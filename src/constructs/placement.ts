import type { TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import type { ClientTls } from '../schema/index.js';
import type { Audit } from './audit.js';
import type { AwsResources, Connections } from './aws/handles.js';
import type { Certificate } from './certificate.js';
import type { AzureResources, GoogleResources } from './cloud/handles.js';
import type { NetworkAttributes } from './company-network.js';
import type { Custody } from './custody.js';
import type { QuorateCluster, QuorateImage } from './l1/index.js';
import type { SnapshotStorage } from './object-storage.js';
import type { Seal } from './seal.js';
import type { Snapshots } from './snapshots.js';

/** @internal */
type ClusterProps = ConstructorParameters<typeof QuorateCluster>[2];

/**
 * The image from which the machines boot, in the form that `quorate_image` takes.
 * @internal
 */
export type ImageProps = Pick<
  ConstructorParameters<typeof QuorateImage>[2],
  | 'form'
  | 'engine'
  | 'architecture'
  | 'base'
  | 'baseImageId'
  | 'packages'
  | 'provision'
  | 'plugins'
  | 'signers'
  | 'debian'
  | 'updated'
> & { readonly digest: string };

/**
 * What a cluster requests from its platform.
 * @internal
 */
export interface PlacementRequest {
  readonly environment: string;
  readonly clusterName: string;
  /** One machine each: first the voters, then the non-voters. */
  readonly slots: readonly string[];
  /** The zone of every slot. A platform that places its machines by it can have non-voters. */
  readonly zones: Readonly<Record<string, string>>;
  readonly image: ImageProps;
  readonly engineVersion: string;
  /** Names of the stack's own, which every node certificate carries. */
  readonly names: readonly string[];
  /** Whether clients see a certificate that another CA issued for these names. */
  readonly isNamed: boolean;
  /** That certificate. */
  readonly certificate?: Certificate | undefined;
  /** Port of the load balancer. */
  readonly port: number;
  /** The requested seal; undefined for the platform's default. */
  readonly seal: Seal | undefined;
  readonly snapshots: Snapshots | undefined;
  /** Where the stack ships audit logs. @default where the platform does */
  readonly audit?: Audit | undefined;
  /** The company's proxy and CAs. @default none */
  readonly network?: NetworkAttributes;
  /** Whether Terraform must refuse to destroy the cluster's data and the keys that open it. */
  readonly deletionProtection: boolean;
}

/**
 * What the platform created for the cluster.
 * @internal
 */
export interface Placement {
  /** Set by a platform that serves the certificate's `listener`. */
  readonly clientTls?: ClientTls | undefined;
  /** Address of the load balancer, at which clients reach the cluster. */
  readonly address: string;
  /** Whether `address` is only that of one of the servers, each of which clients can use. @default false */
  readonly hasNoBalancer?: boolean;
  readonly seal: ClusterProps['seal'];
  /** The seal that the cluster had before a migration to Shamir; undefined if there is none. */
  readonly formerSeal?: ClusterProps['seal'] | undefined;
  /** Object storage for copies of snapshots; null if there are no copies. */
  readonly storage: SnapshotStorage | null;
  /** Where audit logs go unless the stack sets `audit`; undefined for nowhere. */
  readonly audit?: Audit | undefined;
  /** The server of each slot, where nodes run in servers that exist. */
  readonly hosts?: ClusterProps['hosts'];
  /** Resources that have to exist before the cluster can be set up. */
  readonly dependsOn: TerraformResource[];
  /** Only in a cloud, whose nodes reach nothing by default. */
  readonly egress?: Egress | undefined;
  /** What the rest of the stack can use. @default nothing */
  readonly handles?: Partial<Handles>;
}

/** @internal */
export interface Egress {
  /** On AWS, the region whose STS the nodes always reach. */
  readonly awsRegion?: string;
  /** Does what the option `outboundHttps` does. Can be repeated. */
  readonly allowHttps: () => void;
}

/** @internal */
export interface Handles {
  readonly connections: Connections;
  readonly aws: AwsResources;
  readonly azure: AzureResources;
  readonly google: GoogleResources;
}

/** Where the machines run. Create one with a factory of `Platform`, for example `Platform.local()`. */
export interface Platform {
  /** Names of the zones. The slots are spread over them in turn. */
  readonly zones: readonly string[];
  /**
   * Whether the platform puts every slot into the zone that the request names, which non-voters need.
   * @internal
   */
  readonly placesNonVoters?: boolean;
  /** Type of the seal of clusters whose stack names none. */
  readonly ownSeal: 'transit' | 'awskms' | 'azurekeyvault' | 'gcpckms' | 'peers';
  /** Kind of image that the machines need. */
  readonly imageForm: 'process' | 'machine' | 'ami' | 'stock';
  /** Processor architecture of the machines. @default 'amd64' */
  readonly architecture?: 'amd64' | 'arm64';
  /** AMI from which images are baked; undefined for Debian's own. */
  readonly baseImageId?: string | undefined;
  /**
   * Digest of the stock image that the platform bakes from; undefined where images are baked on this host.
   * @internal
   */
  readonly imageRecipe?: string | undefined;
  /**
   * Debian packages that its machines need beside those of every machine.
   * @internal
   */
  readonly imagePackages?: readonly string[];
  /**
   * What Quorate decides of the machines' operating system: nothing, only its updates, or also its release.
   * @internal
   */
  readonly baseControl?: 'none' | 'updates' | 'release';
  /** Returns the given custody, or the platform's default. @throws Error when the platform does not accept it. */
  custodyOf(asked: Custody | undefined): Custody;
  /** @internal */
  place(scope: Construct, request: PlacementRequest): Placement;
}
