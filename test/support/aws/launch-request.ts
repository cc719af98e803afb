import type { LaunchRequest } from '../../../src/cloud-clients/aws/ec2.js';

/** One small machine of the emulator's own base image. */
export const LAUNCH: LaunchRequest = {
  clientToken: 'one',
  imageId: 'ami-03cf127a',
  instanceType: 'm6i.large',
  rootDevice: '/dev/xvda',
  rootSize: 8,
  subnetId: undefined,
  securityGroupIds: [],
  publicAddress: false,
  userData: '{}',
  tags: { 'quorate:environment': 'prod', 'quorate:slot': 'a' },
};
