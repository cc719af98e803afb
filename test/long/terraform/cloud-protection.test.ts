import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { writeSpec } from '../../../src/cluster/index.js';
import { Custody, Platform, Seal, Snapshots } from '../../../src/constructs/index.js';
import { startAws } from '../../support/aws/aws-server.js';
import { HAS_PROVIDER, providerVariables } from '../../support/aws/provider.js';
import { TENANT } from '../../support/clouds/azure/world.js';
import { startFront } from '../../support/clouds/front.js';
import { PROJECT, REGION } from '../../support/clouds/google/world.js';
import { HAS_CLOUD_PROVIDERS, offerCloudProviders } from '../../support/clouds/providers.js';
import { CLOUDS } from '../../support/clouds/stacks.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';
import { PlannedStack, type StackProps } from '../../support/labs/planned-stack.js';

const NAME = 'acme-prod';
const ABOUT = {
  azure: {
    key: 'azurerm_key_vault.seal',
    storage: ['azurerm_storage_account.snapshots', 'azurerm_storage_container.snapshots'],
    sameKey: Seal.azureKeyVault({ tenantId: TENANT, vaultName: NAME, keyName: 'seal' }),
  },
  google: {
    key: 'google_kms_crypto_key.seal',
    storage: ['google_storage_bucket.snapshots'],
    sameKey: Seal.gcpCkms({ project: PROJECT, region: REGION, keyRing: NAME, cryptoKey: 'seal' }),
  },
};
const refused = (address: string) => `Resource ${address} has lifecycle.prevent_destroy set`;

for (const { name, play, location, zones } of CLOUDS) {
  describe.runIf(HAS_CLOUD_PROVIDERS)(`key and storage on ${name}, under plain Terraform`, () => {
    const { key, storage, sameKey } = ABOUT[name];
    const targets = [key, ...storage].map((address) => `-target=${address}`);
    const cloud = play();
    let stack: PlannedStack;
    let front: Awaited<ReturnType<typeof startFront>>;
    const declare = (cluster: Partial<StackProps> = {}, more: object = {}) => {
      const platform = Platform[name]({ ...location, operators: ['10.1.0.0/24'], uniqueName: NAME, ...more } as never);
      return stack.declare({ platform, snapshots: Snapshots.every('1h'), ...cluster });
    };
    const withoutSnapshots = { snapshots: undefined as never };

    beforeAll(async () => {
      stack = new PlannedStack();
      front = await startFront(cloud);
      Object.assign(stack.variables, front.variables, offerCloudProviders(stack.project));
      await declare();
      await stack.succeeds('apply', '-auto-approve', ...targets, '-target=quorate_operator.operator');
    });
    afterAll(() => {
      front?.stop();
      stack?.remove();
    });

    test('Terraform destroys neither when they leave the stack', async () => {
      const group = name === 'azure' ? ['azurerm_resource_group.cluster'] : [];
      const more = name === 'azure' ? { resourceGroup: 'quorate-prod' } : {};
      await declare({ ...withoutSnapshots, seal: sameKey }, more);
      const text = await stack.refusal();
      for (const address of [key, ...storage, ...group]) expect(text).toContain(refused(address));
    });

    test('a plan that adds copyTo fails, and says which edit would have cost the storage', async () => {
      await declare({ snapshots: Snapshots.every('1h').copyTo({ bucket: 'elsewhere', region: 'eu-west-1' }) });
      const text = await stack.refusal(...targets, '-target=quorate_preflight.preflight');
      for (const address of storage) expect(text).toContain(refused(address));
      expect(text).toMatch(/QRT-STORAGE-REMOVED: the stack no longer has acme-?prod.* `.copyTo` added/);
    });

    test('a cluster keeps its key without deletion protection too, and the order of its zones', async () => {
      await writeSpec(stack.environment.store, spec(THREE, { environment: 'prod' }));
      await declare({ seal: sameKey, deletionProtection: false });
      expect(await stack.refusal()).toContain('QRT-SEAL-IN-USE: this plan would destroy the key');
      await declare({}, { zones: zones.toReversed() });
      expect(await stack.refusal()).toContain(`Restore the deployed order: ${zones.join(', ')}`);
    });

    test('undoing the edits leaves nothing to do, and without deletion protection the storage can be given up', async () => {
      await declare();
      await stack.succeeds('plan', '-detailed-exitcode', ...targets);
      await declare({ ...withoutSnapshots, deletionProtection: false });
      const deleted = (await stack.changes()).filter(({ change }) => change.actions.includes('delete'));
      expect(deleted.map(({ address }) => address)).toEqual(storage);
      expect(cloud.complaints).toEqual([]);
    });
  });
}

describe.runIf(HAS_PROVIDER)('keys and buckets on AWS that an earlier release deployed, under plain Terraform', () => {
  const kept = ['aws_kms_key.seal', 'aws_kms_key.stores', 'aws_s3_bucket.snapshots', 'aws_s3_bucket.audit'];
  // The state is written, not applied: the account has none of its objects.
  const options = ['-refresh=false', ...[...kept, 'quorate_preflight.preflight'].map((one) => `-target=${one}`)];
  const region = 'eu-west-1';
  const sameKey = Seal.awsKms({ keyId: 'alias/quorate-prod-seal', region });
  const recipients = [readFileSync('test/support/custody/pgp/fixtures/gnupg-curve25519.asc', 'utf8')];
  let stack: PlannedStack;
  let account: Awaited<ReturnType<typeof startAws>>;
  const declare = (cluster: Partial<StackProps>, more: object = {}) =>
    stack.declare({
      platform: Platform.aws({ region, operators: ['10.1.0.0/24'], breakGlassRole: 'glass', builder: {}, ...more }),
      custody: Custody.pgp({ recipients, threshold: 1 }),
      ...cluster,
    });

  beforeAll(async () => {
    stack = new PlannedStack();
    account = await startAws();
    Object.assign(stack.variables, await providerVariables(stack.project), {
      ...{ AWS_ENDPOINT_URL: account.url, AWS_EC2_METADATA_DISABLED: 'true' },
      ...{ AWS_ACCESS_KEY_ID: 'tests', AWS_SECRET_ACCESS_KEY: 'of-no-use-elsewhere' },
    });
    await declare({ snapshots: Snapshots.every('1h') }, { auditDays: 30 });
    const created = await stack.changes(...options);
    stack.writeState(
      created.filter(({ address, type }) => kept.includes(address) || type === 'quorate_preflight'),
      ({ type, name }) => (type === 'quorate_preflight' ? { names: null, subnet_ids: [] } : { id: name }),
    );
  });
  afterAll(async () => {
    await account?.stop();
    stack?.remove();
  });

  test('Terraform destroys none of them when they leave the stack', async () => {
    await declare({ seal: sameKey });
    const text = await stack.refusal(...options);
    for (const address of kept) expect(text).toContain(refused(address));
  });

  test('a cluster keeps its key without deletion protection too', async () => {
    const { seal } = spec(THREE);
    const own = { ...seal, type: 'awskms', region, kms_key_id: 'arn:aws:kms:eu-west-1:123456789012:key/seal' } as const;
    await writeSpec(stack.environment.store, spec(THREE, { environment: 'prod', seal: own }));
    await declare({ seal: sameKey, deletionProtection: false });
    expect(await stack.refusal(...options)).toContain(
      'QRT-SEAL-IN-USE: this plan would destroy the key alias/quorate-prod-seal',
    );
  });
});
