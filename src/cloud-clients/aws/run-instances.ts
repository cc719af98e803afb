import type { RunInstancesCommandInput } from '@aws-sdk/client-ec2';
import type { LaunchRequest } from './ec2.js';
import { tagList } from './ec2-answers.js';

/** The parameters of the call that starts one machine. */
export function runInstances(request: LaunchRequest): RunInstancesCommandInput {
  const tags = tagList(request.tags);
  const groups = [...request.securityGroupIds];
  return {
    ClientToken: request.clientToken,
    ImageId: request.imageId,
    InstanceType: request.instanceType as never,
    MinCount: 1,
    MaxCount: 1,
    UserData: Buffer.from(request.userData).toString('base64'),
    InstanceInitiatedShutdownBehavior: 'terminate',
    MetadataOptions: { HttpTokens: 'required', HttpPutResponseHopLimit: 1 },
    BlockDeviceMappings: [
      {
        DeviceName: request.rootDevice,
        Ebs: { Encrypted: true, DeleteOnTermination: true, VolumeType: 'gp3', VolumeSize: request.rootSize },
      },
    ],
    NetworkInterfaces: [
      {
        DeviceIndex: 0,
        AssociatePublicIpAddress: request.publicAddress,
        ...(request.subnetId === undefined ? {} : { SubnetId: request.subnetId }),
        ...(groups.length === 0 ? {} : { Groups: groups }),
      },
    ],
    TagSpecifications: [
      { ResourceType: 'instance', Tags: tags },
      { ResourceType: 'volume', Tags: tags },
    ],
  };
}
