import type { Platform } from '../platform.js';
import type { FactoriesOf } from './names.js';

const CLOUD_OPTIONS = {
  operators: true,
  clients: true,
  cidr: true,
  peers: true,
  architecture: true,
  diskSize: true,
  snapshotLockDays: true,
  uniqueName: true,
} as const;

/** The options of each platform. */
export const PLATFORM_OPTIONS: FactoriesOf<typeof Platform> = {
  local: [
    { zones: true, balancerAddress: true, machines: true, architecture: true, limits: { memory: true, cpus: true } },
  ],
  aws: [
    {
      region: true,
      operators: true,
      breakGlassRole: true,
      permissionsBoundary: true,
      renewKeyPolicies: true,
      zones: true,
      cidr: true,
      vpc: { vpcId: true, cidr: true, subnetIds: true, subnetCidrs: true, routeTableIds: true, endpoints: true },
      clients: true,
      architecture: true,
      instanceType: true,
      volume: { size: true, iops: true, throughput: true },
      dnsName: true,
      snapshotLockDays: true,
      auditDays: true,
      alarmTopicArn: true,
      tags: { '*': true },
      builder: {
        baseImageId: true,
        subnetId: true,
        securityGroupId: true,
        instanceType: true,
        publicAddress: true,
        copies: true,
      },
      instanceConnect: true,
      furtherEndpoints: true,
      reach: { network: true, port: true },
      sealReplicaRegion: true,
      snapshotCopies: { bucketArn: true, account: true, keyArn: true },
      publicBalancer: { subnetIds: true, allow: true },
    },
  ],
  azure: [
    {
      ...CLOUD_OPTIONS,
      subscription: true,
      region: true,
      zones: true,
      resourceGroup: true,
      subnet: true,
      size: true,
      image: true,
      reach: { network: true, port: true },
      tags: { '*': true },
    },
  ],
  google: [
    {
      ...CLOUD_OPTIONS,
      project: true,
      region: true,
      zones: true,
      subnet: { id: true, network: true },
      machineType: true,
      image: true,
      labels: { '*': true },
    },
  ],
  machines: [
    {
      zones: true,
      machine: true,
      entry: true,
      members: true,
      operators: true,
      clients: true,
      stateCommand: true,
      consoleCommand: true,
      architecture: true,
    },
  ],
  hosts: [
    {
      address: true,
      privateAddress: true,
      zone: true,
      nodeAddresses: true,
      hostKey: true,
      user: true,
      port: true,
      identityFile: true,
      gateway: true,
    },
    { entry: true, operators: true, clients: true, members: true, architecture: true },
  ],
};
