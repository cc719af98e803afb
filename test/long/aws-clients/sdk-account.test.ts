import {
  AllocateAddressCommand,
  CreateSubnetCommand,
  CreateTagsCommand,
  CreateVpcCommand,
  EC2Client,
  RegisterImageCommand,
} from '@aws-sdk/client-ec2';
import { CreateAliasCommand, CreateKeyCommand, DisableKeyCommand, KMSClient } from '@aws-sdk/client-kms';
import { afterEach, beforeAll, describe, expect, test } from 'vitest';
import { openAccount, openEc2 } from '../../../src/cloud-clients/aws/index.js';
import { preflight } from '../../../src/platforms/aws/preflight/preflight.js';
import { withAws } from '../../support/aws/aws-server.js';
import { LAUNCH } from '../../support/aws/launch-request.js';
import { type Answer, refusal, Trouble } from '../../support/aws/trouble.js';
import { REQUEST } from '../../support/platforms/aws/preflight/fake-account.js';

const REGION = 'eu-west-1';
const ALIAS = 'alias/quorate-prod-seal';

describe('an emulated AWS account', () => {
  const server = withAws();
  const location = () => ({ region: REGION, endpoint: server.url });
  let trouble: Trouble | undefined;
  const subnet_ids: string[] = [];

  /** Gives these answers, which the emulator does not know, and passes every other request on to the emulator. */
  const behind = async (answers: Readonly<Record<string, Answer>>) => {
    trouble = new Trouble(server.url, async (question, pass) => {
      const action = new URLSearchParams(question.body.toString('utf8')).get('Action') ?? '';
      const target = String(question.headers['x-amz-target'] ?? '');
      const known = Object.entries(answers).find(([name]) => name === action || target.endsWith(`.${name}`));
      return known ? known[1] : await pass(question);
    });
    return { region: REGION, endpoint: await trouble.listen() };
  };
  const json = (body: unknown): Answer => ({
    status: 200,
    headers: { 'content-type': 'application/x-amz-json-1.1' },
    body: JSON.stringify(body),
  });
  const denied = (code: string): Answer => ({
    status: 403,
    headers: { 'content-type': 'text/xml' },
    body: `<Response><Errors><Error><Code>${code}</Code><Message>No.</Message></Error></Errors><RequestID>1</RequestID></Response>`,
  });
  const quotaOf = (Value: number) => ({ GetServiceQuota: json({ Quota: { Value } }) });

  beforeAll(async () => {
    const ec2 = new EC2Client(location());
    const { Vpc } = await ec2.send(new CreateVpcCommand({ CidrBlock: '10.20.0.0/20' }));
    for (const [index, zone] of REQUEST.zones.entries()) {
      const subnet = { VpcId: Vpc?.VpcId, CidrBlock: `10.20.${index}.0/28`, AvailabilityZone: zone };
      subnet_ids.push((await ec2.send(new CreateSubnetCommand(subnet))).Subnet?.SubnetId ?? '');
    }
    // An image with the stack's digest, as after a bake: the trial launch uses it.
    const image = { Name: 'quorate', RootDeviceName: '/dev/xvda', Architecture: 'x86_64' as const };
    const { ImageId = '' } = await ec2.send(new RegisterImageCommand(image));
    const Tags = [{ Key: 'quorate:image', Value: REQUEST.image }];
    await ec2.send(new CreateTagsCommand({ Resources: [ImageId], Tags }));
    ec2.destroy();
  }, 120_000);
  afterEach(async () => {
    await trouble?.close();
    trouble = undefined;
  });

  test('reports instance types, zones, free addresses and networks', async () => {
    const account = await openAccount(location());
    expect(await account.instanceTypes(['m6i.large', 'm7g.large', 'none.large'])).toEqual(
      expect.arrayContaining([
        { name: 'm6i.large', vcpus: 2, architectures: ['x86_64'] },
        { name: 'm7g.large', vcpus: 2, architectures: ['arm64'] },
      ]),
    );
    expect(await account.zonesOffering('m6i.large')).toEqual(expect.arrayContaining([...REQUEST.zones]));
    expect(await account.subnets(subnet_ids)).toEqual(subnet_ids.map((id) => ({ id, free: 11 })));
    expect(await account.networks()).toBe(2);
    expect(await account.quota('vpc', 'L-F678F1CE')).toBe(5);
  });

  test('lists Elastic IP addresses with their environments', async () => {
    const ec2 = new EC2Client(location());
    const Tags = [{ Key: 'quorate:environment', Value: 'prod' }];
    await ec2.send(new AllocateAddressCommand({ TagSpecifications: [{ ResourceType: 'elastic-ip', Tags }] }));
    await ec2.send(new AllocateAddressCommand({}));
    ec2.destroy();
    expect(await (await openAccount(location())).elasticIps()).toEqual(['prod', undefined]);
  });

  test('counts running instances, and creates nothing in a dry run', async () => {
    const account = await openAccount(location());
    const before = await account.runningTypes();
    expect(await account.tryLaunch(LAUNCH)).toBeNull();
    expect(await account.tryCall('CreateLaunchTemplate', { owner: 'platform' })).toBeNull();
    expect(await account.runningTypes()).toEqual(before);
    const ec2 = await openEc2(location());
    const { id } = await ec2.launch({ ...LAUNCH, clientToken: 'real' });
    expect(await account.runningTypes()).toEqual([...before, 'm6i.large']);
    await ec2.terminate(id);
    expect(await account.runningTypes()).toEqual(before);
  });

  test('reports the state of a key by its alias', async () => {
    const account = await openAccount(location());
    expect(await account.keyState(ALIAS)).toBeNull();
    const kms = new KMSClient(location());
    const { KeyMetadata } = await kms.send(new CreateKeyCommand({}));
    await kms.send(new CreateAliasCommand({ AliasName: ALIAS, TargetKeyId: KeyMetadata?.KeyId }));
    expect(await account.keyState(ALIAS)).toBe('Enabled');
    await kms.send(new DisableKeyCommand({ KeyId: KeyMetadata?.KeyId }));
    expect(await account.keyState(ALIAS)).toBe('Disabled');
    kms.destroy();
  });

  const poll = (at: { region: string; endpoint: string }, change: Partial<typeof REQUEST> = {}) =>
    preflight({ ...REQUEST, subnet_ids, seal_key: null, ...change }, async () => ({
      account: await openAccount(at),
      ec2: await openEc2(at),
    }));

  test('passes the preflight check if it has room, and otherwise is told what is missing', async () => {
    expect(await poll(await behind(quotaOf(64)))).toEqual([]);
    await trouble?.close();
    const small = await poll(await behind(quotaOf(9)));
    expect(small).toMatchObject([{ severity: 'error', code: 'QRT-QUOTA' }]);
    const crowded = await poll(location(), { interfaces: 10 });
    expect(crowded.filter(({ code }) => code === 'QRT-SUBNET-FULL')).toHaveLength(2);
    // The emulator knows only quotas of networks.
    expect(crowded.filter(({ severity }) => severity === 'warning')).toMatchObject([{ code: 'QRT-PREFLIGHT' }]);
  });

  test('is refused without permission to launch instances, or when AWS has no capacity', async () => {
    const forbidden = await poll(await behind({ ...quotaOf(64), RunInstances: denied('UnauthorizedOperation') }));
    expect(forbidden).toMatchObject([{ severity: 'error', code: 'QRT-PERMISSION' }]);
    await trouble?.close();
    const empty = await poll(await behind({ ...quotaOf(64), RunInstances: denied('InsufficientInstanceCapacity') }));
    expect(empty.map(({ code }) => code)).toEqual(['QRT-NO-CAPACITY', 'QRT-NO-CAPACITY', 'QRT-NO-CAPACITY']);
  });

  test('is not refused when its quotas may not be read', async () => {
    const findings = await poll(await behind({ GetServiceQuota: refusal('AccessDeniedException') }));
    expect(findings).toMatchObject([{ severity: 'warning', code: 'QRT-PREFLIGHT' }]);
    expect(findings[0]?.message).toContain('AccessDenied');
  });
});
