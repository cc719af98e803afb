import { CloudWatch } from '@aws-sdk/client-cloudwatch';
import { EC2 } from '@aws-sdk/client-ec2';
import { ElasticLoadBalancingV2 } from '@aws-sdk/client-elastic-load-balancing-v2';
import { EventBridge } from '@aws-sdk/client-eventbridge';
import { IAM } from '@aws-sdk/client-iam';
import { KMS } from '@aws-sdk/client-kms';
import { Route53 } from '@aws-sdk/client-route-53';
import { S3 } from '@aws-sdk/client-s3';
import * as z from 'zod';
import { type ProdAccount, terraformIn } from './prod-account.js';

const instance = z.object({ attributes: z.record(z.string(), z.unknown()) });
const state = z.object({
  resources: z.array(z.object({ mode: z.string(), type: z.string(), name: z.string(), instances: z.array(instance) })),
});

/** An object of AWS as Terraform's state has it. */
interface Managed {
  readonly type: string;
  readonly address: string;
  readonly id: string;
  readonly get: (attribute: string) => string;
}

type Deeds = Readonly<Record<string, (object: Managed) => Promise<unknown>>>;

/** An administrator who changes the objects of a stack past Terraform. */
export class ByHand {
  readonly aws;

  private constructor(
    private readonly account: ProdAccount,
    readonly objects: readonly Managed[],
  ) {
    const { administrator } = account.world;
    this.aws = {
      dns: new Route53(administrator),
      ec2: new EC2(administrator),
      elb: new ElasticLoadBalancingV2(administrator),
      events: new EventBridge(administrator),
      iam: new IAM(administrator),
      kms: new KMS(administrator),
      s3: new S3({ ...administrator, forcePathStyle: true }),
      watch: new CloudWatch(administrator),
    };
  }

  /** Reads the objects from the state as it is now. */
  static async in(account: ProdAccount): Promise<ByHand> {
    const { resources } = state.parse(JSON.parse((await terraformIn(account, 'state', 'pull')).stdout));
    const objects = resources
      .filter(({ mode, type }) => mode === 'managed' && type.startsWith('aws_'))
      .flatMap(({ type, name, instances }) =>
        instances.map(({ attributes }) => {
          const get = (attribute: string) => String(attributes[attribute]);
          return { type, address: `${type}.${name}`, id: get('id'), get };
        }),
      );
    return new ByHand(account, objects);
  }

  idOf(address: string): string {
    const found = this.objects.find((object) => object.address === address);
    if (found === undefined) throw new Error(`the state has no ${address}`);
    return found.id;
  }

  /** Stops one instance, lifts the protection of another, deregisters a third, and closes SSH to all of them. */
  async disturbMachines({
    stopped,
    exposed,
    detached,
  }: Record<'stopped' | 'exposed' | 'detached', string>): Promise<void> {
    const { ec2, elb } = this.aws;
    await ec2.stopInstances({ InstanceIds: [stopped] });
    await ec2.modifyInstanceAttribute({ InstanceId: exposed, DisableApiTermination: { Value: false } });
    await elb.deregisterTargets({
      TargetGroupArn: this.idOf('aws_lb_target_group.quorate_api'),
      Targets: [{ Id: detached }],
    });
    await ec2.revokeSecurityGroupIngress({
      GroupId: this.idOf('aws_security_group.quorate_members'),
      SecurityGroupRuleIds: [this.idOf('aws_vpc_security_group_ingress_rule.quorate_operators_ssh_10_1_0_0_24')],
    });
    await this.#forgetRules(['aws_vpc_security_group_ingress_rule.quorate_operators_ssh_10_1_0_0_24']);
  }

  /** Changes a setting of objects, or takes it away. Returns their addresses. */
  changeSettings(): Promise<readonly string[]> {
    const { dns, ec2, elb, events, iam, kms, s3, watch } = this.aws;
    const everybody = { IpProtocol: 'tcp', FromPort: 22, ToPort: 22, IpRanges: [{ CidrIp: '0.0.0.0/0' }] };
    return this.#each({
      aws_vpc: ({ id }) => ec2.modifyVpcAttribute({ VpcId: id, EnableDnsHostnames: { Value: false } }),
      aws_subnet: ({ id }) => ec2.modifySubnetAttribute({ SubnetId: id, MapPublicIpOnLaunch: { Value: true } }),
      aws_default_security_group: ({ id }) =>
        ec2.authorizeSecurityGroupIngress({ GroupId: id, IpPermissions: [everybody] }),
      aws_route_table: ({ id }) => ec2.createTags({ Resources: [id], Tags: [{ Key: 'by', Value: 'hand' }] }),
      aws_lb: ({ id }) => this.#unprotect(id),
      aws_lb_target_group: ({ id }) => elb.modifyTargetGroup({ TargetGroupArn: id, HealthCheckPath: '/' }),
      aws_lb_listener: ({ id }) => elb.modifyListener({ ListenerArn: id, Port: 8300 }),
      aws_route53_zone: ({ id }) => dns.updateHostedZoneComment({ Id: id, Comment: 'by hand' }),
      aws_iam_role: ({ id }) => iam.updateRoleDescription({ RoleName: id, Description: 'by hand' }),
      aws_iam_instance_profile: ({ id, get }) =>
        iam.removeRoleFromInstanceProfile({ InstanceProfileName: id, RoleName: get('role') }),
      aws_kms_key: ({ id }) => kms.disableKeyRotation({ KeyId: id }),
      aws_s3_bucket: ({ id }) => s3.deleteBucketTagging({ Bucket: id }),
      aws_s3_bucket_versioning: ({ id }) =>
        s3.putBucketVersioning({ Bucket: id, VersioningConfiguration: { Status: 'Suspended' } }),
      aws_s3_bucket_lifecycle_configuration: ({ id }) => s3.deleteBucketLifecycle({ Bucket: id }),
      aws_s3_bucket_ownership_controls: ({ id }) => s3.deleteBucketOwnershipControls({ Bucket: id }),
      aws_s3_bucket_policy: ({ id }) => s3.deleteBucketPolicy({ Bucket: id }),
      aws_s3_bucket_public_access_block: ({ id }) => s3.deletePublicAccessBlock({ Bucket: id }),
      aws_s3_bucket_server_side_encryption_configuration: ({ id }) => s3.deleteBucketEncryption({ Bucket: id }),
      aws_cloudwatch_metric_alarm: ({ get }) =>
        watch.tagResource({ ResourceARN: get('arn'), Tags: [{ Key: 'by', Value: 'hand' }] }),
      aws_cloudwatch_event_rule: ({ id }) => events.disableRule({ Name: id }),
    });
  }

  /** Deletes everything but the keys, in an order that AWS allows. */
  async deleteAll(): Promise<void> {
    const { dns, ec2, elb, events, iam, kms, s3, watch } = this.aws;
    const rule = ({ id, get }: Managed) => ({ GroupId: get('security_group_id'), SecurityGroupRuleIds: [id] });
    const deleted = await this.#each({
      aws_cloudwatch_event_target: ({ get }) => events.removeTargets({ Rule: get('rule'), Ids: [get('target_id')] }),
      aws_cloudwatch_event_rule: ({ id }) => events.deleteRule({ Name: id }),
      aws_cloudwatch_metric_alarm: ({ id }) => watch.deleteAlarms({ AlarmNames: [id] }),
      aws_route53_zone: async ({ id }) => {
        const { ResourceRecordSets = [] } = await dns.listResourceRecordSets({ HostedZoneId: id });
        const ResourceRecordSet = ResourceRecordSets.find(({ Type }) => Type === 'A');
        await dns.changeResourceRecordSets({
          HostedZoneId: id,
          ChangeBatch: { Changes: [{ Action: 'DELETE', ResourceRecordSet }] },
        });
        await dns.deleteHostedZone({ Id: id });
      },
      aws_lb: ({ id }) => this.#unprotect(id).then(() => elb.deleteLoadBalancer({ LoadBalancerArn: id })),
      aws_lb_target_group: ({ id }) => elb.deleteTargetGroup({ TargetGroupArn: id }),
      aws_launch_template: ({ id }) => ec2.deleteLaunchTemplate({ LaunchTemplateId: id }),
      aws_iam_instance_profile: async ({ id, get }) => {
        await iam.removeRoleFromInstanceProfile({ InstanceProfileName: id, RoleName: get('role') });
        await iam.deleteInstanceProfile({ InstanceProfileName: id });
      },
      aws_iam_role_policy: ({ get }) => iam.deleteRolePolicy({ RoleName: get('role'), PolicyName: get('name') }),
      aws_iam_role: ({ id }) => iam.deleteRole({ RoleName: id }),
      aws_kms_alias: ({ id }) => kms.deleteAlias({ AliasName: id }),
      aws_s3_bucket_policy: ({ id }) => s3.deleteBucketPolicy({ Bucket: id }),
      aws_s3_bucket: ({ id }) => s3.deleteBucket({ Bucket: id }),
      aws_vpc_endpoint: ({ id }) => ec2.deleteVpcEndpoints({ VpcEndpointIds: [id] }),
      aws_ec2_instance_connect_endpoint: ({ id }) =>
        ec2.deleteInstanceConnectEndpoint({ InstanceConnectEndpointId: id }),
      aws_vpc_security_group_ingress_rule: (one) => ec2.revokeSecurityGroupIngress(rule(one)),
      aws_vpc_security_group_egress_rule: (one) => ec2.revokeSecurityGroupEgress(rule(one)),
      aws_security_group: ({ id }) => ec2.deleteSecurityGroup({ GroupId: id }),
      aws_route_table_association: ({ id }) => ec2.disassociateRouteTable({ AssociationId: id }),
      aws_route_table: ({ id }) => ec2.deleteRouteTable({ RouteTableId: id }),
      aws_subnet: ({ id }) => ec2.deleteSubnet({ SubnetId: id }),
      aws_vpc: ({ id }) => ec2.deleteVpc({ VpcId: id }),
    });
    await this.#forgetRules(deleted.filter((address) => address.startsWith('aws_vpc_security_group_')));
  }

  /** The fix that the guide names: under Terraform 1.11 the provider fails when it reads a rule that is gone. */
  async #forgetRules(addresses: readonly string[]): Promise<void> {
    const { exitCode, text } = await terraformIn(this.account, 'state', 'rm', ...addresses);
    if (exitCode !== 0) throw new Error(text);
  }

  #unprotect(LoadBalancerArn: string): Promise<unknown> {
    const Attributes = [{ Key: 'deletion_protection.enabled', Value: 'false' }];
    return this.aws.elb.modifyLoadBalancerAttributes({ LoadBalancerArn, Attributes });
  }

  /** Does to all objects what is listed for their type, in the order of the list. Returns their addresses. */
  async #each(deeds: Deeds): Promise<readonly string[]> {
    const done: string[] = [];
    for (const [type, deed] of Object.entries(deeds)) {
      const objects = this.objects.filter((object) => object.type === type);
      if (objects.length === 0) throw new Error(`the state has no ${type}`);
      for (const object of objects) await deed(object);
      done.push(...objects.map(({ address }) => address));
    }
    return done;
  }
}
