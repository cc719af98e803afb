import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import {
  AuthorizeSecurityGroupIngressCommand,
  CreateSecurityGroupCommand,
  CreateSubnetCommand,
  CreateVpcCommand,
  DescribeImagesCommand,
  RunInstancesCommand,
} from '@aws-sdk/client-ec2';
import { execa } from 'execa';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import * as z from 'zod';
import { newSshKeyPair } from '../../../src/channel/index.js';
import { bakeHere } from '../../support/aws/platform/bake.js';
import { World } from '../../support/aws/platform/world.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { until } from '../../support/until.js';

const REGION = 'eu-west-1';
/** Time limit, long enough to bake an image first. */
const LONG_MS = 300_000;
const said = z.object({
  before: z.string(),
  id: z.string(),
  shielded: z.string(),
  identity: z.looseObject({ machine_id: z.string(), address: z.string(), zone: z.string() }),
  left: z.array(z.unknown()),
});

describe.runIf(HAS_MACHINES)('an instance with a real machine behind it', () => {
  let dir: string;
  let world: World;
  let reported: z.infer<typeof said>;

  beforeAll(async () => {
    dir = await mkdtemp(path.join(tmpdir(), 'meeting-'));
    const image = await bakeHere(process.cwd(), '1.21.4', dir);
    world = await World.open({
      region: REGION,
      firstSubnet: '10.20.0',
      environment: 'prod',
    });
    const key = path.join(dir, 'key');
    const operator = await newSshKeyPair('operator');
    await writeFile(key, operator.privateKey, { mode: 0o600 });
    await run(image, operator.publicKey);
    const program = path.join(import.meta.dirname, '../../support/aws/platform', 'operator.ts');
    const command = ['netns', 'exec', world.network.operators, process.execPath, '--import', 'tsx', program];
    const options = { env: world.variables, reject: false };
    const { exitCode, stdout, stderr } = await execa('ip', [...command, 'prod', key, REGION], options);
    expect(world.failures).toEqual([]);
    expect(exitCode, stderr).toBe(0);
    reported = said.parse(JSON.parse(stdout));
  }, LONG_MS);
  afterAll(async () => {
    await world?.close();
    await rm(dir, { recursive: true, force: true });
  }, LONG_MS);

  test('gets no request before a deploy has recorded its host key', () => {
    expect(reported.before).toContain('the SSH host key of');
  });

  test('is known by the host key on its console, and gets its identity from the metadata service', () => {
    expect(reported.identity).toMatchObject({ machine_id: reported.id, address: '10.20.0.4', zone: 'eu-west-1a' });
  });

  test('cannot be terminated before it is released', () => {
    expect(reported.shielded).toContain('OperationNotPermitted');
    expect(reported.left).toEqual([]);
  });

  test('leaves nothing of its machine behind when it is terminated', async () => {
    await until('the machine is gone', async () => {
      const names = await world.machines();
      return names.length === 0 ? true : { not: names };
    });
  });

  async function run({ digest, root }: { digest: string; root: string }, operator_key: string): Promise<void> {
    await world.addImage(digest, root);
    const front = world.front;
    const { Vpc } = await front.send(new CreateVpcCommand({ CidrBlock: '10.20.0.0/20' }));
    const { Subnet } = await front.send(
      new CreateSubnetCommand({ VpcId: Vpc?.VpcId, CidrBlock: '10.20.0.0/24', AvailabilityZone: `${REGION}a` }),
    );
    const { Images = [] } = await front.send(new DescribeImagesCommand({ Owners: ['self'] }));
    const ami = Images.find(({ Tags = [] }) => Tags.some(({ Value }) => Value === digest));
    const [networks, tags] = [['10.20.0.0/24'], { environment: 'prod', slot: 'a', image: digest }];
    const access = {
      operator_key,
      operators: ['10.1.0.0/24'],
      members: networks,
      balancers: [...networks, '10.20.0.0/20'],
    };
    const group = { VpcId: Vpc?.VpcId, GroupName: 'machines', Description: 'SSH for operators' };
    const { GroupId = '' } = await front.send(new CreateSecurityGroupCommand(group));
    const ssh = {
      IpProtocol: 'tcp',
      FromPort: 22,
      ToPort: 22,
      IpRanges: access.operators.map((CidrIp) => ({ CidrIp })),
    };
    await front.send(new AuthorizeSecurityGroupIngressCommand({ GroupId, IpPermissions: [ssh] }));
    const Tags = Object.entries(tags).map(([name, Value]) => ({ Key: `quorate:${name}`, Value }));
    const request = {
      MinCount: 1,
      MaxCount: 1,
      ImageId: ami?.ImageId ?? '',
      SubnetId: Subnet?.SubnetId ?? '',
      SecurityGroupIds: [GroupId],
      DisableApiTermination: true,
      UserData: Buffer.from(JSON.stringify({ ...tags, role: 'member', access })).toString('base64'),
      TagSpecifications: [{ ResourceType: 'instance' as const, Tags }],
    };
    await front.send(new RunInstancesCommand(request));
  }
});
