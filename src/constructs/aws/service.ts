// The service on AWS: an Auto Scaling group of one machine, its role, and the bucket of its programs (decision 088).
import { AutoscalingGroup } from '@cdktf/provider-aws/lib/autoscaling-group/index.js';
import { IamInstanceProfile } from '@cdktf/provider-aws/lib/iam-instance-profile/index.js';
import { IamRole } from '@cdktf/provider-aws/lib/iam-role/index.js';
import { IamRolePolicy } from '@cdktf/provider-aws/lib/iam-role-policy/index.js';
import { LaunchTemplate } from '@cdktf/provider-aws/lib/launch-template/index.js';
import { S3Bucket } from '@cdktf/provider-aws/lib/s3-bucket/index.js';
import { Fn, TerraformBackend, type TerraformResource, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import { SERVICE_TAG, serving } from '../../platforms/aws/permissions/index.js';
import { FIGURES_NAMESPACE, runOptions, type ServiceSeed, USUAL_ARCHITECTURE } from '../../schema/index.js';
import type { SnapshotStorage } from '../object-storage.js';
import { pinned } from '../pinned.js';
import type { PlacementRequest } from '../placement.js';
import { declareService } from '../service.js';
import type { PublicSubnet } from './nat.js';
import { attachPolicies } from './own-permissions.js';
import type { AwsPlatformProps } from './platform-props.js';
import { assumedBy, policy } from './policy.js';
import { storeBucketOf } from './state.js';

const INSTANCE_TYPES = { amd64: 't3.medium', arm64: 't4g.medium' } as const;
/** GiB for the programs, and for a snapshot during a drill. */
const VOLUME_SIZE = 20;

/**
 * For the service's programs, and for a builder's large files. New buckets are private and encrypted.
 * @internal
 */
export function filesBucket(scope: Construct, bucket: string): S3Bucket {
  return pinned(new S3Bucket(scope, 'bucket-files', { bucket, forceDestroy: true }), 'files', null);
}

/** What the rest of the platform has declared. */
interface Surroundings {
  readonly files: S3Bucket;
  readonly tags: Readonly<Record<string, string>>;
  readonly topicArn: string;
  readonly group: { readonly id: string };
  /** Undefined in a given VPC, where the service uses the nodes' subnets and their NAT. */
  readonly publicSubnets: readonly PublicSubnet[] | undefined;
  readonly subnetIds: readonly string[];
  readonly rules: readonly TerraformResource[];
  readonly ami: string;
  readonly nodeRoleArn: string;
  readonly storage: SnapshotStorage | null;
}

/** @internal */
export function awsService(
  scope: Construct,
  props: AwsPlatformProps,
  request: PlacementRequest,
  around: Surroundings,
): void {
  const { region, service = {} } = props;
  const { environment, image } = request;
  const architecture = image.architecture ?? USUAL_ARCHITECTURE;
  scope.node.addValidation({ validate: () => backendComplaints(scope) });
  const { files } = around;
  const { profile, permissions } = serviceRole(scope, environment, files.arn, around);
  const { proxy, caCertificates } = request.network ?? {};
  const network = { ...(proxy && { proxy }), ...(caCertificates && { ca_certificates: caCertificates }) };
  const seed: ServiceSeed = { role: 'service', region, bucket: files.bucket, ...network };
  const { publicSubnets } = around;
  const tags = { ...around.tags, Name: `${environment}-service`, [SERVICE_TAG]: environment };
  const template = new LaunchTemplate(scope, 'service-template', {
    namePrefix: `quorate-${environment}-service-`,
    imageId: around.ami,
    instanceType: service.instanceType ?? INSTANCE_TYPES[architecture],
    iamInstanceProfile: { name: profile.name },
    networkInterfaces: [
      { associatePublicIpAddress: `${publicSubnets !== undefined}`, securityGroups: [around.group.id] },
    ],
    metadataOptions: { httpEndpoint: 'enabled', httpTokens: 'required', httpPutResponseHopLimit: 1 },
    blockDeviceMappings: [
      {
        deviceName: '/dev/xvda',
        ebs: { encrypted: 'true', deleteOnTermination: 'true', volumeType: 'gp3', volumeSize: VOLUME_SIZE },
      },
    ],
    tagSpecifications: ['instance', 'volume'].map((resourceType) => ({ resourceType, tags })),
    userData: Fn.base64encode(Fn.jsonencode(seed)),
  });
  pinned(template, 'service', null);
  const group = new AutoscalingGroup(scope, 'service-group', {
    name: `quorate-${environment}-service`,
    minSize: 1,
    maxSize: 1,
    desiredCapacity: 1,
    vpcZoneIdentifier: publicSubnets?.map(({ id }) => id) ?? [...around.subnetIds],
    launchTemplate: { id: template.id, version: '$Latest' },
    tag: Object.entries(tags).map(([key, value]) => ({ key, value, propagateAtLaunch: true })),
    // quorate_service waits for the service itself.
    waitForCapacityTimeout: '0',
    dependsOn: [...permissions, ...around.rules, ...(publicSubnets ?? []).map(({ association }) => association)],
  });
  pinned(group, 'service', null);
  // A restore from kits starts the service in its last deploy, when there is a cluster to check.
  if (runOptions(process.env).restoring === environment) return;
  const store = storeBucketOf(scope);
  const ec2 = {
    region,
    architecture,
    bucket: files.bucket,
    store: store ? JSON.stringify(store) : null,
    topicArn: around.topicArn,
    launchTemplate: `${group.name} ${template.id} ${template.latestVersion}`,
  };
  declareService(scope, request, service, { ec2 }, around.storage);
}

function serviceRole(scope: Construct, environment: string, filesArn: string, { topicArn, nodeRoleArn }: Surroundings) {
  const role = new IamRole(scope, 'service-role', {
    description: `Service that watches and repairs ${environment}`,
    assumeRolePolicy: assumedBy('Service', 'ec2.amazonaws.com'),
  });
  pinned(role, 'service', null);
  const own = policy(
    {
      Sid: 'Programs',
      Effect: 'Allow',
      Action: ['s3:GetObject', 's3:ListBucket'],
      Resource: [filesArn, `${filesArn}/*`],
    },
    { Sid: 'Report', Effect: 'Allow', Action: ['sns:GetTopicAttributes', 'sns:Publish'], Resource: topicArn },
    {
      Sid: 'Heartbeat',
      Effect: 'Allow',
      Action: ['cloudwatch:PutMetricData'],
      Resource: '*',
      Condition: { StringEquals: { 'cloudwatch:namespace': FIGURES_NAMESPACE } },
    },
    { Sid: 'LaunchNodes', Effect: 'Allow', Action: ['iam:PassRole'], Resource: nodeRoleArn },
  );
  const permissions = [
    pinned(new IamRolePolicy(scope, 'may-service', { role: role.id, name: 'service', policy: own }), 'service', null),
    attachPolicies(scope, 'service', role, serving),
  ];
  const profile = pinned(new IamInstanceProfile(scope, 'service-profile', { role: role.name }), 'service', null);
  return { profile, permissions };
}

function backendComplaints(scope: Construct): string[] {
  const backend = TerraformStack.of(scope).node.findAll().find(TerraformBackend.isBackend);
  if (backend?.toTerraform().terraform?.backend?.s3 !== undefined) return [];
  return [
    'The service repairs through the Terraform state, which has to be in S3: add `new AwsState(this, { account, region })`, or remove `service`',
  ];
}
