export type { FurtherEndpoint, Network, PresentEndpoint } from './network.js';
export { AwsPlatform } from './platform.js';
export type {
  AwsPlatformProps,
  BuilderProps,
  PublicBalancerProps,
  ReachProps,
  SnapshotCopiesProps,
  VolumeProps,
} from './platform-props.js';
