// An app with its own VPC, role and security group, which adds a cluster and gives its application a secret.
// It replaces the main.ts that `quorate init --platform aws` writes.
import { IamRole } from '@cdktf/provider-aws/lib/iam-role/index.js';
import { AwsProvider } from '@cdktf/provider-aws/lib/provider/index.js';
import { RouteTable } from '@cdktf/provider-aws/lib/route-table/index.js';
import { RouteTableAssociation } from '@cdktf/provider-aws/lib/route-table-association/index.js';
import { SecurityGroup } from '@cdktf/provider-aws/lib/security-group/index.js';
import { Subnet } from '@cdktf/provider-aws/lib/subnet/index.js';
import { Vpc } from '@cdktf/provider-aws/lib/vpc/index.js';
import { VpcSecurityGroupEgressRule } from '@cdktf/provider-aws/lib/vpc-security-group-egress-rule/index.js';
import { App, S3Backend, TerraformStack } from 'cdktf';
import { Application, Custody, Engine, HaCluster, Login, Platform, Snapshots, shareHolders } from 'quorate';
import { ConfigurationStack } from './stacks/configuration.js';

const region = 'eu-west-1';
const app = new App();
const stack = new TerraformStack(app, 'prod');
new AwsProvider(stack, 'aws', { region });
new S3Backend(stack, { bucket: 'acme-terraform-state', key: 'quorate/prod.tfstate', region, encrypt: true });
stack.addOverride('terraform.backend.s3.use_lockfile', true);

// What the shop has already.
const vpc = new Vpc(stack, 'network', { cidrBlock: '10.20.0.0/16', enableDnsHostnames: true });
const routes = new RouteTable(stack, 'private', { vpcId: vpc.id });
const subnets = ['a', 'b', 'c'].map((zone, index) => {
  const place = { availabilityZone: `${region}${zone}`, cidrBlock: `10.20.${index}.0/24` };
  const subnet = new Subnet(stack, `subnet-${zone}`, { vpcId: vpc.id, ...place });
  new RouteTableAssociation(stack, `routes-${zone}`, { subnetId: subnet.id, routeTableId: routes.id });
  return subnet;
});
const trust = { Effect: 'Allow', Principal: { Service: 'ecs-tasks.amazonaws.com' }, Action: 'sts:AssumeRole' };
const shopRole = new IamRole(stack, 'node', {
  name: 'shop',
  path: '/services/',
  assumeRolePolicy: JSON.stringify({ Version: '2012-10-17', Statement: [trust] }),
});
const shopGroup = new SecurityGroup(stack, 'shop', { name: 'shop', vpcId: vpc.id });
new VpcSecurityGroupEgressRule(stack, 'anywhere', {
  securityGroupId: shopGroup.id,
  ipProtocol: '-1',
  cidrIpv4: '0.0.0.0/0',
});

// The cluster, and the shop's secrets.
const vault = new HaCluster(stack, 'vault', {
  engine: Engine.vault('1.21.4'),
  platform: Platform.aws({ region, vpc: { vpcId: vpc.id, subnetIds: subnets.map(({ id }) => id) }, builder: {} }),
  custody: Custody.pgp({ recipients: shareHolders('stacks/holders'), threshold: 2 }),
  snapshots: Snapshots.every('1h'),
});
vault.connections.allowFrom(shopGroup);

const config = new ConfigurationStack(app, 'prod-config', { environment: 'prod', administrators: ['admin'] });
new Application(config, 'shop', { reads: ['shop/*'], logins: [Login.awsRole(shopRole.arn)] });

app.synth();
