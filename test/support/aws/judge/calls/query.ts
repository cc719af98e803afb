import type { Call } from '../judge.js';
import { call, type Location, notPlayed, requesting, tagsAt } from './asked.js';

/** The permissions that a request to IAM needs. */
export function iamCalls(asked: URLSearchParams, { account }: Location): readonly Call[] {
  const name = asked.get('Action') ?? '';
  const [role, profile] = [asked.get('RoleName'), asked.get('InstanceProfileName')];
  const roleArn = (of: string) => `arn:aws:iam::${account}:role/${of}`;
  if (role === null && profile === null) throw notPlayed(`iam:${name}`);
  const resource = profile === null ? roleArn(role ?? '') : `arn:aws:iam::${account}:instance-profile/${profile}`;
  const tags = tagsAt(asked, 'Tags.member');
  const tagging = Object.keys(tags).length > 0 && name.startsWith('Create');
  const boundary = asked.get('PermissionsBoundary');
  const passed = name === 'AddRoleToInstanceProfile' && role !== null ? [role] : [];
  return [
    call(`iam:${name}`, resource, { ...requesting(tags), ...(boundary && { 'iam:permissionsboundary': [boundary] }) }),
    ...(tagging ? [call(`iam:${name.replace('Create', 'Tag')}`, resource, requesting(tags))] : []),
    ...passed.map((one) => call('iam:PassRole', roleArn(one), { 'iam:passedtoservice': ['ec2.amazonaws.com'] })),
  ];
}

/** The permissions that a request to STS needs. Everybody may ask who he is. */
export function stsCalls(asked: URLSearchParams): readonly Call[] {
  const name = asked.get('Action') ?? '';
  if (name === 'GetCallerIdentity') return [];
  if (name === 'AssumeRole') return [call('sts:AssumeRole', asked.get('RoleArn') ?? '')];
  throw notPlayed(`sts:${name}`);
}

/** Calls of EC2 that the caller has to be allowed as well, by the manual of Elastic Load Balancing. */
const NETWORK: Readonly<Record<string, readonly string[]>> = {
  CreateLoadBalancer: [
    'DescribeAccountAttributes',
    'DescribeAddresses',
    'DescribeInternetGateways',
    'DescribeSecurityGroups',
    'DescribeSubnets',
    'DescribeVpcs',
  ],
  CreateTargetGroup: ['DescribeInternetGateways', 'DescribeVpcs'],
  RegisterTargets: ['DescribeInstances', 'DescribeInternetGateways', 'DescribeSubnets', 'DescribeVpcs'],
};

/** The permissions that a request to Elastic Load Balancing needs. */
export function balancingCalls(asked: URLSearchParams, { region, account }: Location): readonly Call[] {
  const name = asked.get('Action') ?? '';
  const action = `elasticloadbalancing:${name}`;
  if (name.startsWith('Describe')) return [call(action, '*')];
  const arn = `arn:aws:elasticloadbalancing:${region}:${account}`;
  const made: Readonly<Record<string, string>> = {
    CreateListener: `${arn}:listener/net/new/1/1`,
    CreateLoadBalancer: `${arn}:loadbalancer/net/${asked.get('Name')}/1`,
    CreateTargetGroup: `${arn}:targetgroup/${asked.get('Name')}/1`,
  };
  const on =
    asked.get('ListenerArn') ??
    asked.get('LoadBalancerArn') ??
    asked.get('TargetGroupArn') ??
    asked.get('ResourceArns.member.1') ??
    made[name];
  if (on === undefined) throw notPlayed(action);
  const tags = tagsAt(asked, 'Tags.member');
  const [context, isNew] = [requesting(tags), made[name] !== undefined && Object.keys(tags).length > 0];
  const role = 'elasticloadbalancing.amazonaws.com/AWSServiceRoleForElasticLoadBalancing';
  return [
    call(action, on, { ...context, 'elasticloadbalancing:createaction': [] }),
    ...(isNew
      ? [
          call('elasticloadbalancing:AddTags', made[name] ?? '', {
            ...context,
            'elasticloadbalancing:createaction': [name],
          }),
        ]
      : []),
    ...(NETWORK[name] ?? []).map((one) => call(`ec2:${one}`, '*')),
    // The first load balancer of an account makes this role, and the account of a test is always new.
    ...(name === 'CreateLoadBalancer'
      ? [
          call('iam:CreateServiceLinkedRole', `arn:aws:iam::${account}:role/aws-service-role/${role}`, {
            'iam:awsservicename': ['elasticloadbalancing.amazonaws.com'],
          }),
        ]
      : []),
  ];
}

/** A request to CloudWatch in the query protocol, which Terraform's provider speaks, as the same request in JSON. */
export function asJson(asked: URLSearchParams): Readonly<Record<string, unknown>> {
  return {
    ...Object.fromEntries(asked),
    AlarmNames: [...asked].flatMap(([name, value]) => (name.startsWith('AlarmNames.') ? value : [])),
    Tags: Object.entries(tagsAt(asked, 'Tags.member')).map(([Key, Value]) => ({ Key, Value })),
  };
}
