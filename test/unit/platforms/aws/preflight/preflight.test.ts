import { describe, expect, test } from 'vitest';
import { preflight } from '../../../../../src/platforms/aws/preflight/preflight.js';
import { FakeAccount, OTHER_IMAGE, REQUEST } from '../../../../support/platforms/aws/preflight/fake-account.js';

const SLOTS = REQUEST.slots;
const observe = (account: FakeAccount, change: Partial<typeof REQUEST> = {}) =>
  preflight({ ...REQUEST, ...change }, account.open);

describe('the check of the AWS account before a deploy', () => {
  test('finds nothing where there is room for everything', async () => {
    expect(await observe(new FakeAccount())).toEqual([]);
  });

  test('only asks for the keys when no new machine is needed', async () => {
    const account = new FakeAccount().has(SLOTS);
    expect(await observe(account)).toEqual([]);
    expect(new Set(account.asked)).toEqual(new Set(['key']));
  });

  test('refuses to bake from an AMI that is not there, unless the image is baked already', async () => {
    const change = { base_image_id: 'ami-0123456789abcdef0' };
    expect(await observe(new FakeAccount(), change)).toMatchObject([{ severity: 'error', code: 'QRT-BASE-IMAGE' }]);
    expect(await observe(new FakeAccount().has(SLOTS), change)).toEqual([]);
  });

  test('tries a launch with a volume that is large enough for the image', async () => {
    const account = new FakeAccount();
    account.imageSize = 30;
    expect(await observe(account)).toEqual([]);
    expect(account.asked).toContain('launch');
  });

  test('counts new machines beside all running ones, and refuses more than the quota allows', async () => {
    const account = new FakeAccount().has(SLOTS, OTHER_IMAGE);
    account.running.push('c5.4xlarge', 'g5.xlarge', 'inf2.xlarge', 'x2idn.xlarge', 'p4d.24xlarge');
    account.quotas['L-1216C47A'] = 36;
    expect(await observe(account)).toEqual([]);
    account.quotas['L-1216C47A'] = 35;
    const [finding, ...more] = await observe(account);
    expect(more).toEqual([]);
    expect(finding).toMatchObject({ severity: 'error', code: 'QRT-QUOTA' });
    expect(finding?.message).toContain(
      '35 vCPUs may run in eu-west-1 (quota L-1216C47A), 26 do, and 5 m6i.large need 10',
    );
    expect(finding?.fix).toContain('--desired-value 36');
  });

  test('counts only the missing machines for a repair', async () => {
    const account = new FakeAccount().has(['a', 'b', 'c', 'd']);
    account.quotas['L-1216C47A'] = 10;
    expect(await observe(account)).toEqual([]);
    account.quotas['L-1216C47A'] = 9;
    expect(await observe(account)).toMatchObject([{ severity: 'error', code: 'QRT-QUOTA' }]);
  });

  test('warns at the first deploy that a rollout would not fit', async () => {
    const account = new FakeAccount();
    account.quotas['L-1216C47A'] = 19;
    expect(await observe(account)).toMatchObject([{ severity: 'warning', code: 'QRT-QUOTA' }]);
    account.quotas['L-1216C47A'] = 20;
    expect(await observe(account)).toEqual([]);
  });

  test.each([
    ['g5.xlarge', 'L-DB2E81BA'],
    ['p5.48xlarge', 'L-417A185B'],
    ['x2idn.large', 'L-7295265B'],
    ['hpc7a.large', 'L-F7808C92'],
    ['trn1.large', 'L-2C3B7624'],
    ['im4gn.large', 'L-1216C47A'],
    ['c7i.large', 'L-1216C47A'],
  ])('checks %s against the quota %s of its family', async (instance_type, code) => {
    const account = new FakeAccount();
    account.quotas = { [code]: 1 };
    const [finding] = await observe(account, { instance_type });
    expect(finding?.message).toContain(`quota ${code}`);
  });

  test('needs an address in each subnet for every new machine, and at the first deploy for endpoints too', async () => {
    const first = new FakeAccount();
    first.free = { 'subnet-1': 6, 'subnet-2': 5, 'subnet-3': 5 };
    expect((await observe(first)).map(({ message }) => message)).toEqual([
      'subnet-2 in eu-west-1b has 5 free addresses; expected 6, for 2 new machines in addition to the existing ones',
    ]);
    const rollout = new FakeAccount().has(SLOTS, OTHER_IMAGE);
    rollout.free = { 'subnet-1': 2, 'subnet-2': 2, 'subnet-3': 0 };
    expect(await observe(rollout)).toMatchObject([{ severity: 'error', code: 'QRT-SUBNET-FULL' }]);
  });

  test('checks the quota of networks, and no subnet, before the subnets are made', async () => {
    const account = new FakeAccount();
    const own = { own_network: true, subnet_ids: null };
    expect(await observe(account, own)).toEqual([]);
    expect(account.asked).not.toContain('subnets');
    account.networks = 5;
    expect(await observe(account, own)).toMatchObject([{ severity: 'error', code: 'QRT-QUOTA' }]);
    expect(await observe(account)).toEqual([]);
  });

  test("checks the quota of Elastic IP addresses, and does not count the environment's own twice", async () => {
    const account = new FakeAccount();
    const withNat = { elastic_ips: 3, environment: 'second' };
    account.elasticIps = ['first', 'first', 'first'];
    expect(await observe(account, withNat)).toMatchObject([
      { severity: 'error', fix: expect.stringMatching(/L-0263D0A3 --desired-value 6$/) },
    ]);
    expect(await observe(account)).toEqual([]);
    account.elasticIps = [undefined, undefined, 'second'];
    expect(await observe(account, withNat)).toEqual([]);
  });

  test('does not ask for room for a network in which machines of the environment run', async () => {
    const account = new FakeAccount().has(['a']);
    account.networks = 5;
    expect(await observe(account, { own_network: true, subnet_ids: null })).toEqual([]);
  });

  test('refuses a zone that does not offer the type, and a type of another architecture', async () => {
    const account = new FakeAccount();
    account.offered = ['eu-west-1a', 'eu-west-1b'];
    expect((await observe(account)).map(({ message }) => message)).toEqual([
      'm6i.large is not offered in eu-west-1c; in eu-west-1 it is in eu-west-1a, eu-west-1b',
    ]);
    expect(await observe(account, { slots: ['a', 'b'] })).toEqual([]);
    expect(await observe(account, { instance_type: 'm7g.large' })).toMatchObject([{ code: 'QRT-NO-CAPACITY' }]);
  });

  test('takes Graviton for an image of arm64, and nothing else', async () => {
    const account = new FakeAccount();
    expect(await observe(account, { architecture: 'arm64', instance_type: 'm7g.large' })).toEqual([]);
    expect(await observe(account, { architecture: 'arm64' })).toMatchObject([
      { message: 'm6i.large is not a arm64 instance type' },
    ]);
  });

  test('refuses a zone in which EC2 has no capacity now', async () => {
    const account = new FakeAccount();
    account.launches = { 'subnet-2': 'InsufficientInstanceCapacity' };
    expect(await observe(account)).toMatchObject([
      { severity: 'error', code: 'QRT-NO-CAPACITY', message: expect.stringContaining('eu-west-1b') },
    ]);
    account.launches = { 'subnet-2': 'InvalidParameterValue' };
    expect(await observe(account)).toMatchObject([{ severity: 'warning', code: 'QRT-NO-CAPACITY' }]);
  });

  test('names a missing permission once', async () => {
    const account = new FakeAccount();
    account.launches = Object.fromEntries(Object.keys(account.free).map((id) => [id, 'UnauthorizedOperation']));
    account.calls = { CreateLaunchTemplate: 'UnauthorizedOperation' };
    expect((await observe(account)).map(({ code, message }) => [code, message])).toEqual([
      ['QRT-PERMISSION', 'the deploying identity may not do ec2:RunInstances (UnauthorizedOperation)'],
      ['QRT-PERMISSION', 'the deploying identity may not do ec2:CreateLaunchTemplate (UnauthorizedOperation)'],
    ]);
  });

  test.each(['Disabled', null])('refuses while the key that unseals is %s', async (state) => {
    const account = new FakeAccount().has(SLOTS);
    account.keyState = state;
    expect(await observe(account)).toMatchObject([{ severity: 'error', code: 'QRT-SEAL-KEY' }]);
  });

  test('names every key of the stack whose deletion is scheduled', async () => {
    const account = new FakeAccount().has(SLOTS);
    account.keyState = 'PendingDeletion';
    expect(await observe(account)).toMatchObject([
      { severity: 'error', code: 'QRT-SEAL-KEY' },
      { severity: 'error', code: 'QRT-KEY-DELETION', message: expect.stringContaining('alias/quorate-prod-seal') },
      { severity: 'error', code: 'QRT-KEY-DELETION', message: expect.stringContaining('alias/quorate-prod-stores') },
    ]);
  });

  test('expects no key before the first deploy has made it', async () => {
    const account = new FakeAccount();
    account.keyState = null;
    expect(await observe(account)).toEqual([]);
  });

  test('warns about checks that it is not permitted to make, and makes the others', async () => {
    const account = new FakeAccount();
    account.silent = ['quota', 'key'];
    account.offered = [];
    const findings = await observe(account);
    expect(findings.filter(({ severity }) => severity === 'warning')).toMatchObject([
      { code: 'QRT-PREFLIGHT', message: expect.stringContaining('the quota of machines could not be checked') },
      { code: 'QRT-PREFLIGHT', message: expect.stringContaining('the seal key could not be checked') },
      { code: 'QRT-PREFLIGHT', message: expect.stringContaining('the keys of the stack could not be checked') },
    ]);
    expect(findings.filter(({ severity }) => severity === 'error')).toHaveLength(3);
  });

  test('refuses nothing when EC2 does not answer', async () => {
    const account = new FakeAccount();
    account.ec2.failing = true;
    expect(await observe(account)).toMatchObject([{ severity: 'warning', code: 'QRT-PREFLIGHT' }]);
  });
});
