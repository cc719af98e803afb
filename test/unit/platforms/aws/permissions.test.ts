import { readFileSync } from 'node:fs';
import { TerraformStack } from 'cdktf';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Custody, Engine, HaCluster, Platform, Snapshots } from '../../../../src/constructs/index.js';
import { needsOf, POLICY_SIZE } from '../../../../src/platforms/aws/permissions/index.js';
import type { Permissions } from '../../../../src/platforms/aws/permissions/permissions.js';
import { type StoreBucket, storeBucket } from '../../../../src/schema/index.js';
import type { Context } from '../../../support/aws/judge/conditions.js';
import { readPolicy } from '../../../support/aws/judge/document.js';
import { judge } from '../../../support/aws/judge/judge.js';
import { replaceAssets } from '../../../support/image/assets.js';
import { assets, RECIPIENTS, removeAssets, synthesise } from '../../../support/stacks/synth.js';

const dir = replaceAssets();

const PROD: object = JSON.parse(readFileSync(new URL('../../stacks/golden/prod.json', import.meta.url), 'utf8'));
const STORE = storeBucket.parse({
  bucket: 'acme-quorate',
  region: 'eu-west-1',
  prefix: 'prod/',
  secrets_prefix: 'quorate/prod/',
});
const ACCOUNT = '123456789012';
const BOUNDARY = `arn:aws:iam::${ACCOUNT}:policy/boundary`;
const CALLER = { arn: `arn:aws:sts::${ACCOUNT}:assumed-role/ci/job`, role: `arn:aws:iam::${ACCOUNT}:role/ci` };

const permissionsFor = (configuration: object, store: StoreBucket | undefined = STORE) =>
  needsOf('prod', configuration, store).permissions;

/** Whether the policies of somebody allow a call, by themselves. */
function may(who: keyof Permissions, action: string, resource = '*', context: Context = {}, of = permissionsFor(PROD)) {
  const everywhere = {
    'aws:principalaccount': [ACCOUNT],
    'aws:requesttag/': [],
    'aws:resourcetag/': [],
    'kms:viaservice': [],
    'kms:requestalias': [],
    'ec2:createaction': [],
    'iam:passedtoservice': [],
    'iam:permissionsboundary': [],
    'route53:changeresourcerecordsetsnormalizedrecordnames': [],
  };
  const identity = of[who].map((policy) => readPolicy(JSON.stringify(policy)));
  return judge(CALLER, { action, resource, context: { ...everywhere, ...context } }, { identity }).allowed;
}

const made: Context = { 'aws:requesttag/quorate:environment': ['prod'] };
const ours: Context = { 'aws:resourcetag/quorate:environment': ['prod'] };
const theirs: Context = { 'aws:resourcetag/quorate:environment': ['staging'] };
const ec2 = (resource: string) => `arn:aws:ec2:eu-west-1:${ACCOUNT}:${resource}`;
const STATE = 'arn:aws:s3:::acme-terraform-state/quorate/prod.tfstate';
const secret = (name: string) => `arn:aws:secretsmanager:eu-west-1:${ACCOUNT}:secret:quorate/prod/${name}-AbCdEf`;

describe('who deploys', () => {
  test.each<[string, string, Context]>([
    ['ec2:DescribeInstances', '*', {}],
    ['ec2:CreateSubnet', ec2('subnet/*'), made],
    ['ec2:CreateSubnet', ec2('vpc/vpc-1'), ours],
    ['ec2:RunInstances', ec2('instance/*'), made],
    ['ec2:RunInstances', ec2('network-interface/*'), {}],
    ['ec2:RunInstances', 'arn:aws:ec2:eu-west-1::image/ami-1', {}],
    ['ec2:TerminateInstances', ec2('instance/i-1'), ours],
    ['ec2:TerminateInstances', ec2('instance/i-1'), { 'aws:resourcetag/quorate:builder': ['sha256:1'] }],
    ['ec2:CreateTags', ec2('subnet/*'), { ...made, 'ec2:createaction': ['CreateSubnet'] }],
    ['iam:PassRole', `arn:aws:iam::${ACCOUNT}:role/terraform-1`, { 'iam:passedtoservice': ['ec2.amazonaws.com'] }],
    ['kms:EnableKeyRotation', `arn:aws:kms:eu-west-1:${ACCOUNT}:key/1`, {}],
    ['s3:PutBucketPolicy', `arn:aws:s3:::quorate-prod-audit-${ACCOUNT}`, {}],
    ['s3:PutObject', STATE, {}],
    ['s3:DeleteObjectVersion', 'arn:aws:s3:::acme-quorate/prod/lock', {}],
    ['secretsmanager:GetSecretValue', secret('working/authorities'), {}],
    [
      'route53:ChangeResourceRecordSets',
      'arn:aws:route53:::hostedzone/Z1',
      { 'route53:changeresourcerecordsetsnormalizedrecordnames': ['vault.prod.quorate.internal'] },
    ],
  ])('may %s on %s', (action, resource, context) => {
    expect(may('deployer', action, resource, context)).toBe(true);
  });

  test.each<[string, string, Context]>([
    ['ec2:RunInstances', ec2('instance/*'), {}],
    ['ec2:TerminateInstances', ec2('instance/i-1'), theirs],
    ['ec2:CreateTags', ec2('subnet/subnet-1'), { ...made, ...theirs }],
    ['ec2:RevokeSecurityGroupIngress', ec2('security-group/sg-1'), theirs],
    ['iam:PassRole', `arn:aws:iam::${ACCOUNT}:role/terraform-1`, { 'iam:passedtoservice': ['lambda.amazonaws.com'] }],
    ['iam:PutRolePolicy', `arn:aws:iam::${ACCOUNT}:role/admin`, {}],
    ['kms:ScheduleKeyDeletion', `arn:aws:kms:eu-west-1:${ACCOUNT}:key/1`, ours],
    ['s3:PutBucketPolicy', 'arn:aws:s3:::quorate-prod-audit-210987654321', {}],
    ['s3:GetObject', 'arn:aws:s3:::acme-quorate/staging/lock', {}],
    [
      'route53:ChangeResourceRecordSets',
      'arn:aws:route53:::hostedzone/Z1',
      { 'route53:changeresourcerecordsetsnormalizedrecordnames': ['www.example.com'] },
    ],
  ])('may not %s on %s of somebody else', (action, resource, context) => {
    expect(may('deployer', action, resource, context)).toBe(false);
  });
});

/** Keys of others that a bucket may hold as well, some of them in directories of the same name. */
const OTHERS = [
  'env:/prod/terraform.tfstate',
  'terraform.tfstate',
  'quorate/prod.tfstate',
  'staging/lock',
  'lock.txt',
  'reports/2026.csv',
  'working/notes',
  'cluster/app.yaml',
  'machines/list',
  'secrets/app',
];

test.each(['', 'prod/'])(
  'who deploys may change the documents of the store in %j, and nothing else there',
  (prefix) => {
    const policies = permissionsFor(PROD, { ...STORE, prefix });
    const actions = ['s3:DeleteObject', 's3:DeleteObjectVersion', 's3:GetObject', 's3:PutObject'];
    const allowed = (key: string) =>
      actions.filter((action) => may('deployer', action, `arn:aws:s3:::acme-quorate/${prefix}${key}`, {}, policies));
    const documents = ['lock', 'cluster/spec', 'journal/00000001/000001', 'custody/sealed/vault/entry'];
    for (const key of [...documents, 'secrets/working/authorities']) expect(allowed(key), key).toEqual(actions);
    for (const key of OTHERS) expect(allowed(key), key).toEqual([]);
    const remove = (name: string) => may('deployer', 'secretsmanager:DeleteSecret', secret(name), {}, policies);
    expect([remove('working/authorities'), remove('app/password')]).toEqual([true, false]);
  },
);

describe('who only reviews', () => {
  test('reads the state, and writes its lock and nothing else', () => {
    expect(may('reviewer', 's3:GetObject', STATE)).toBe(true);
    expect(may('reviewer', 's3:PutObject', STATE)).toBe(false);
    for (const action of ['s3:GetObject', 's3:PutObject', 's3:DeleteObject'])
      expect(may('reviewer', action, `${STATE}.tflock`), action).toBe(true);
    const writes = permissionsFor(PROD)
      .reviewer.flatMap(({ Statement }) => Statement)
      .flatMap(({ Sid, Action }) => Action.map((action) => `${Sid} ${action}`))
      .filter((one) => !/ \w+(-\w+)*:(Describe|Get|List)/.test(one));
    expect(writes).toEqual(['StateLock s3:DeleteObject', 'StateLock s3:PutObject']);
  });

  test('reads what Quorate keeps in a bucket, and nothing else beside it', () => {
    const atRoot = permissionsFor(PROD, { ...STORE, prefix: '' });
    const read = (key: string) => may('reviewer', 's3:GetObject', `arn:aws:s3:::acme-quorate/${key}`, {}, atRoot);
    expect(read('cluster/spec')).toBe(true);
    expect(OTHERS.filter(read)).toEqual([]);
  });

  test('reads no key of deploys, wherever the store has them', () => {
    expect(may('reviewer', 'secretsmanager:GetSecretValue', secret('review/access'))).toBe(true);
    expect(may('reviewer', 'secretsmanager:GetSecretValue', secret('working/authorities'))).toBe(false);
    const inBucket = permissionsFor(PROD, { ...STORE, secrets_prefix: null });
    const read = (key: string) =>
      may('reviewer', 's3:GetObject', `arn:aws:s3:::acme-quorate/prod/${key}`, {}, inBucket);
    expect(['review/access', 'cluster/spec', 'working/authorities', 'custody/vault'].map(read)).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });
});

test('only the break-glass role may delete the keys of this environment, and cancel that', () => {
  const key = `arn:aws:kms:eu-west-1:${ACCOUNT}:key/1`;
  for (const action of ['kms:ScheduleKeyDeletion', 'kms:CancelKeyDeletion', 'kms:PutKeyPolicy']) {
    expect(may('break_glass', action, key, ours), action).toBe(true);
    expect(may('break_glass', action, key, theirs), action).toBe(false);
  }
});

describe('the policies', () => {
  test('fit into managed policies, with a name for every statement', () => {
    for (const [who, policies] of Object.entries(permissionsFor(PROD))) {
      for (const policy of policies) expect(JSON.stringify(policy).length, who).toBeLessThanOrEqual(POLICY_SIZE);
      const sids = policies.flatMap(({ Statement }) => Statement.map(({ Sid }) => Sid));
      expect(sids, who).toEqual([...new Set(sids)]);
      for (const sid of sids) expect(sid).toMatch(/^[A-Za-z0-9]+$/);
    }
    expect(permissionsFor(PROD).deployer.length).toBeGreaterThan(1);
  });

  test('split a statement that is too large for one policy, and lose nothing of it', () => {
    const bucket = Object.fromEntries(
      Array.from({ length: 300 }, (_, index) => [`b${index}`, { bucket: `a-bucket-of-the-stack-${index}` }]),
    );
    const policies = permissionsFor({ ...PROD, resource: { aws_s3_bucket: bucket } }).deployer;
    for (const policy of policies) expect(JSON.stringify(policy).length).toBeLessThanOrEqual(POLICY_SIZE);
    const written = policies.flatMap(({ Statement }) => Statement).filter(({ Sid }) => /^Buckets\d+$/.test(Sid));
    expect(new Set(written.flatMap(({ Resource }) => Resource)).size).toBe(300);
    expect(new Set(written.map(({ Sid }) => Sid)).size).toBe(written.length);
  });
});

describe('a stack', () => {
  beforeAll(() => {
    dir.assets = assets();
  });
  afterAll(() => removeAssets(dir.assets));

  test('with every option has no resource whose permissions are not known', () => {
    const { text } = synthesise(dir.assets, (app) => {
      const stack = new TerraformStack(app, 'prod');
      new HaCluster(stack, 'vault', {
        engine: Engine.vault('1.21.1'),
        platform: Platform.aws({
          region: 'eu-west-1',
          operators: ['10.1.0.0/24'],
          breakGlassRole: 'break-glass',
          permissionsBoundary: BOUNDARY,
          vpc: {
            vpcId: 'vpc-1',
            cidr: '10.0.0.0/16',
            subnetIds: ['subnet-1', 'subnet-2', 'subnet-3'],
            subnetCidrs: ['10.0.0.0/24', '10.0.1.0/24', '10.0.2.0/24'],
            routeTableIds: ['rtb-1'],
            endpoints: ['s3'],
          },
          alarmTopicArn: `arn:aws:sns:eu-west-1:${ACCOUNT}:alarms`,
          auditDays: 30,
          instanceConnect: true,
          publicBalancer: { subnetIds: ['subnet-4'], allow: ['192.0.2.0/24'] },
          sealReplicaRegion: 'eu-central-1',
          snapshotLockDays: 7,
          snapshotCopies: {
            bucketArn: 'arn:aws:s3:::copies',
            account: '210987654321',
            keyArn: 'arn:aws:kms:eu-west-1:210987654321:key/2',
          },
        }),
        custody: Custody.pgp({ recipients: RECIPIENTS, threshold: 2 }),
        snapshots: Snapshots.every('1h').keep({ hourly: 24 }),
      });
      return stack;
    });
    const { permissions, unknown } = needsOf('prod', JSON.parse(text), undefined);
    expect(unknown).toEqual([]);
    const allowed = (action: string, resource: string, context: Context = {}) =>
      may('deployer', action, resource, context, permissions);
    // A network of yours does not have the stack's tag.
    expect(allowed('ec2:CreateSecurityGroup', ec2('vpc/vpc-1'))).toBe(true);
    expect(allowed('ec2:CreateSecurityGroup', ec2('vpc/vpc-2'))).toBe(false);
    expect(allowed('ec2:DeleteVpc', ec2('vpc/vpc-1'))).toBe(false);
    expect(allowed('ec2-instance-connect:OpenTunnel', ec2('instance-connect-endpoint/eice-1'), ours)).toBe(true);
    // Snapshots go through their bucket when the way to the machines is that endpoint.
    const copy = `arn:aws:s3:::quorate-prod-snapshots-${ACCOUNT}/the-cluster/manual/1.snap`;
    const throughS3: Context = { ...ours, 'kms:viaservice': ['s3.eu-west-1.amazonaws.com'] };
    for (const action of ['s3:GetObject', 's3:PutObject']) expect(allowed(action, copy), action).toBe(true);
    expect(allowed('s3:GetObject', `arn:aws:s3:::quorate-prod-snapshots-${ACCOUNT}/terraform.tfstate`)).toBe(false);
    for (const action of ['kms:Decrypt', 'kms:GenerateDataKey'])
      expect(allowed(action, `arn:aws:kms:eu-west-1:${ACCOUNT}:key/1`, throughS3), action).toBe(true);
    expect([may('deployer', 's3:GetObject', copy), may('deployer', 's3:PutObject', copy)]).toEqual([true, false]);
    // Each role of the stack has the boundary, and a deploy makes none without it, nor takes it away.
    const role = `arn:aws:iam::${ACCOUNT}:role/terraform-1`;
    for (const action of ['iam:CreateRole', 'iam:PutRolePolicy', 'iam:PutRolePermissionsBoundary']) {
      expect(allowed(action, role, { 'iam:permissionsboundary': [BOUNDARY] }), action).toBe(true);
      expect(allowed(action, role, { 'iam:permissionsboundary': [] }), action).toBe(false);
    }
    expect(allowed('iam:DeleteRolePermissionsBoundary', role, { 'iam:permissionsboundary': [BOUNDARY] })).toBe(false);
    expect(text.match(/"permissions_boundary":/g)).toHaveLength(3);
    expect(allowed('kms:EnableKeyRotation', `arn:aws:kms:eu-central-1:${ACCOUNT}:key/1`)).toBe(true);
  });

  test('may have resources of its own, which are named as unknown', () => {
    const more = { ...PROD, resource: { aws_vpc: { a: {} }, aws_sqs_queue: { a: {} }, random_id: { a: {} } } };
    expect(needsOf('prod', more, undefined).unknown).toEqual(['aws_sqs_queue']);
  });

  test('that is not on AWS needs no permissions there', () => {
    expect(() => needsOf('lab', { resource: { quorate_cluster: { cluster: {} } } }, undefined)).toThrow(
      expect.objectContaining({ code: 'QRT-NOT-ON-AWS' }),
    );
  });
});
