import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { S3 } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { type Review, refusalOf } from '../../../src/review/index.js';
import { ByHand } from '../../support/aws/by-hand.js';
import { ACCOUNT } from '../../support/aws/platform/network.js';
import {
  assertEmptyPlan,
  changeStack,
  closeAccount,
  DEPLOYS,
  deployProd,
  type ProdAccount,
  prodAccount,
  terraformIn,
} from '../../support/aws/prod-account.js';
import { HAS_PROVIDER } from '../../support/aws/provider.js';
import { HAS_MACHINES } from '../../support/drivers/nspawn/has-machines.js';
import { endWithSummary } from '../../support/labs/summary.js';
import { OfflinePair } from '../../support/review/offline-pair.js';

/**
 * Left out here: `aws.test.ts` stops, changes and loses the machines of a running cluster. An empty set would mark the
 * block as a placeholder, which gets no permissions.
 */
const WITHOUT_MACHINES = `
  this.addOverride('output', undefined);
  for (const type of ['image', 'member', 'cluster']) this.addOverride('resource.quorate_' + type, undefined);
  this.addOverride('resource.aws_instance.quorate_machines.ami', 'ami-0123456789abcdef0');
  this.addOverride('resource.aws_instance.quorate_machines.for_each', '\${tomap({})}');
`;
const BACKEND = 'new S3Backend(this, state);';
const KEYS = ['aws_kms_key.quorate_seal', 'aws_kms_key.quorate_stores'];
const BUCKET = 'aws_s3_bucket.quorate_snapshots';

describe.runIf(HAS_MACHINES && HAS_PROVIDER)("objects that are not as Terraform's state says", DEPLOYS, () => {
  let account: ProdAccount;
  const quorate = (command: string, ...args: readonly string[]) =>
    account.world.quorate(account.lab, [command, account.lab.environment, ...args]);
  /** Applies the stack, and returns the addresses of what Terraform has created or changed. */
  const apply = async () => {
    const { exitCode, text } = await terraformIn(account, 'apply', '-auto-approve');
    expect(exitCode, text).toBe(0);
    await assertEmptyPlan(account);
    expect(await account.world.refusedTo('deployer')).toEqual([]);
    return [...text.matchAll(/^(aws_\S+): (?:Creation|Modifications) complete/gm)].map(([, address]) => address).sort();
  };

  beforeAll(async () => {
    account = await prodAccount({
      [BACKEND]: BACKEND + WITHOUT_MACHINES,
      'builder: {},': `builder: {}, instanceConnect: true, alarmTopicArn: 'arn:aws:sns:eu-west-1:${ACCOUNT}:alarms',`,
    });
  });
  afterAll(() => closeAccount(account));
  endWithSummary();

  test('keys and buckets that are half made are kept, and a bucket that was made by hand can be imported', async () => {
    const { lab, stack, world, permissions } = account;
    const Bucket = `quorate-${lab.environment}-audit-${ACCOUNT}`;
    await new S3({ ...world.administrator, forcePathStyle: true }).createBucket({ Bucket });
    const deployWithout = async (Action: string) => {
      const denial = { Sid: 'Half', Effect: 'Deny', Action, Resource: '*' };
      await world.actAs('hindered', [...permissions.deployer, { Version: '2012-10-17', Statement: [denial] }]);
      const failed = await quorate('deploy', '--auto-approve');
      await world.actAs('deployer', permissions.deployer);
      expect(failed.exitCode, failed.text).toBe(1);
      return failed.text;
    };
    // The provider makes these calls when the object exists already. The buckets wait for the keys.
    await deployWithout('kms:EnableKeyRotation');
    const halfKeys = await ByHand.in(account);
    const second = await deployWithout('s3:GetBucketAcl');
    expect(second).toContain(KEYS.join(', '));
    expect(second).toContain('BucketAlreadyOwnedByYou');
    const half = await ByHand.in(account);
    const imported = await world.run(lab, 'terraform', ['import', 'aws_s3_bucket.quorate_audit', Bucket], {
      cwd: stack,
    });
    expect(imported.exitCode, imported.text).toBe(0);

    const { exitCode, text } = await quorate('deploy', '--auto-approve');
    expect(exitCode, text).toBe(0);
    expect(text, text).toContain(BUCKET);
    const whole = await ByHand.in(account);
    for (const address of KEYS) expect(whole.idOf(address)).toBe(halfKeys.idOf(address));
    expect(whole.idOf(BUCKET)).toBe(half.idOf(BUCKET));
    await assertEmptyPlan(account);
  });

  test.each([
    ["clients: ['10.0.0.0/8'], auditDays: 30, volume: { size: 8 }, outboundHttps: true,", null],
    // The provider plans to move the protected load balancer in place. Offline, the worse case is assumed.
    ["cidr: '10.77.0.0/16',", [expect.stringContaining('aws_lb.quorate_balancer would be destroyed and recreated')]],
  ])('the offline review of %s is at least as severe as the real plan', async (options, refusal) => {
    const configuration = () => JSON.parse(readFileSync(join(account.stack, 'cdk.tf.json'), 'utf8'));
    const [before, edited] = [configuration(), `instanceConnect: true, ...{ ${options} },`];
    changeStack(account.lab, 'instanceConnect: true,', edited);
    const { stdout, text } = await account.world.quorate(account.lab, [
      'review',
      '--stack',
      account.lab.environment,
      '--format',
      'json',
    ]);
    using pair = new OfflinePair(before, configuration());
    changeStack(account.lab, edited, 'instanceConnect: true,');
    writeFileSync(join(account.stack, 'cdk.tf.json'), JSON.stringify(before));
    expect(stdout, text).not.toBe('');
    const [real, offline]: [Review, Review] = [JSON.parse(stdout), await pair.offline()];
    expect(real.exit_code, real.headline).toBeGreaterThanOrEqual(3);
    expect(offline.exit_code, `${offline.headline}\n${real.headline}`).toBeGreaterThanOrEqual(real.exit_code);
    expect(refusalOf(offline, real, offline.approval?.configuration)).toEqual(refusal);
  });

  test('settings that were changed by hand are set back', async () => {
    const changed = await (await ByHand.in(account)).changeSettings();
    expect(await apply()).toEqual(expect.arrayContaining([...changed]));
  });

  test('no plan puts a new key in the place of one whose deletion is scheduled', async () => {
    const hand = await ByHand.in(account);
    const keys = ['seal', 'stores'].map((name) => ({ KeyId: hand.idOf(`aws_kms_key.quorate_${name}`) }));
    for (const key of keys) await hand.aws.kms.scheduleKeyDeletion(key);
    const { exitCode, text } = await terraformIn(account, 'plan');
    for (const key of keys) {
      await hand.aws.kms.cancelKeyDeletion(key);
      await hand.aws.kms.enableKey(key);
    }
    expect(exitCode, text).toBe(1);
    expect(text.match(/Error: QRT-KEY-DELETION/g), text).toHaveLength(2);
  });

  test('everything else that was deleted by hand is created again', async () => {
    const hand = await ByHand.in(account);
    await hand.deleteAll();
    const deleted = hand.objects.filter(({ type }) => type !== 'aws_kms_key').map(({ address }) => address);
    expect(await apply()).toEqual(deleted.sort());
  });

  test('a bucket with snapshots gets a lock later, and keeps them', async () => {
    const { lab, world } = account;
    const hand = await ByHand.in(account);
    const Bucket = hand.idOf('aws_s3_bucket.quorate_snapshots');
    await hand.aws.s3.putObject({ Bucket, Key: 'earlier.snap', Body: 'a copy' });
    changeStack(lab, 'auditDays: 365,', 'auditDays: 365, snapshotLockDays: 7,');
    await world.actAs('locker', JSON.parse((await quorate('permissions')).stdout).deployer);
    expect((await deployProd(account)).text).toContain('1 added, 0 changed, 0 destroyed');
    const { ObjectLockConfiguration } = await hand.aws.s3.getObjectLockConfiguration({ Bucket });
    expect(ObjectLockConfiguration).toEqual({
      ObjectLockEnabled: 'Enabled',
      Rule: { DefaultRetention: { Mode: 'COMPLIANCE', Days: 7 } },
    });
    expect(await world.buckets.keysIn(lab.environment, 'snapshots')).toEqual(['earlier.snap']);
  });
});
