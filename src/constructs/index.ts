export { Audit, type AuditBucketProps, type AuditServerProps } from './audit.js';
export type { AuthMethodProps } from './auth-method.js';
export type { AutopilotProps } from './autopilot.js';
export type {
  AwsBucket,
  AwsLoadBalancer,
  AwsNetwork,
  AwsPlatform,
  AwsPlatformProps,
  AwsResource,
  AwsResources,
  AwsRole,
  AwsServiceProps,
  AwsStateProps,
  BackupProps,
  BuilderProps,
  CiProps,
  Connections,
  FurtherEndpoint,
  Network,
  PeerConstruct,
  PeerLike,
  PresentEndpoint,
  PublicBalancerProps,
  ReachProps,
  SnapshotCopiesProps,
  VolumeProps,
} from './aws/index.js';
export { AwsState, Peer } from './aws/index.js';
export type { AzurePlatform } from './azure/platform.js';
export type { AzurePlatformProps } from './azure/props.js';
export { Certificate, type CertificateProps, type ProxyCertificateProps } from './certificate.js';
export type { AzureResources, GoogleResources } from './cloud/handles.js';
export type { CloudPlatformProps } from './cloud/props.js';
export type { ProxyProps } from './company-network.js';
export { storeStateWith } from './configuration-state.js';
export { Custody, type PgpCustodyProps, type ShareProps } from './custody.js';
export { Engine, type EngineFileProps } from './engine.js';
export type {
  AuditDeviceProps,
  EngineOptionsProps,
  ForwardedForProps,
  ProxyProtocolProps,
  TelemetryProps,
  UserLockoutProps,
} from './engine-options.js';
export { Entry, type VirtualIpProps } from './entry.js';
export type { FollowersProps } from './followers.js';
export type { GooglePlatform } from './google/platform.js';
export type { GooglePlatformProps, GoogleSubnetProps } from './google/props.js';
export { HaCluster } from './ha-cluster.js';
export type { HaClusterProps } from './ha-cluster-props.js';
export type { RolloutHookProps } from './hook.js';
export type { HostsPlatform } from './hosts/platform.js';
export type {
  BackupServerProps,
  HostProps,
  HostsPlatformProps,
  LoopbackListenerProps,
  OperationsHostProps,
  OutsideServerProps,
} from './hosts/props.js';
export type { MachineImageProps, ProvisioningStepProps } from './image.js';
export type { LocalPlatform, LocalPlatformProps } from './local/platform.js';
export { Administrators, type AdministratorsProps, administratorsOf } from './logins/administrators.js';
export { Application, type ApplicationProps } from './logins/application.js';
export { AwsLogin } from './logins/aws.js';
export { GitHubLogin, GitLabLogin } from './logins/ci.js';
export { checkIssuerBefore } from './logins/issuer-check.js';
export { KubernetesLogin } from './logins/kubernetes.js';
export {
  type GitHubJobProps,
  type GitLabJobProps,
  type IssuerProps,
  type KubernetesPodProps,
  Login,
} from './logins/login.js';
export type {
  AwsLoginProps,
  AwsRoleProps,
  GitHubLoginProps,
  GitHubRoleProps,
  GitLabLoginProps,
  GitLabRoleProps,
  JobRoleProps,
  KubernetesLoginProps,
  KubernetesRoleProps,
  WorkloadLoginProps,
  WorkloadRoleProps,
} from './logins/props.js';
export type { MachinesPlatform } from './machines/platform.js';
export type { MachineAnswer, MachineRequest, MachinesPlatformProps } from './machines/props.js';
export type { ObjectStorageProps, RemoteFolderProps } from './object-storage.js';
export { Platform } from './platform.js';
export type { PluginProps, ReleasedPluginProps, SealPluginProps } from './plugins.js';
export { QuorateProvider, type QuorateProviderProps } from './provider/index.js';
export {
  type AwsKmsProps,
  type AzureKeyVaultProps,
  type GcpCkmsProps,
  type Pkcs11Props,
  Seal,
  type StaticSealProps,
  type TransitSealProps,
} from './seal.js';
export type { HsmKeyProps, PeerSealProps } from './seal-peers.js';
export type { ServiceProps } from './service.js';
export { shareHolders } from './share-holders.js';
export { type RetentionProps, Snapshots } from './snapshots.js';
