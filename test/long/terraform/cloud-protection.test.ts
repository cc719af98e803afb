import { readFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { writeSpec } from '../../../src/cluster/index.js';
import { Custody, Platform, Seal, Snapshots } from '../../../src/constructs/index.js';
import { openBucket, withOriginals } from '../../../src/object-storage/index.js';
import { reviewPlan, toPlan } from '../../../src/review/index.js';
import { startAws } from '../../support/aws/aws-server.js';
import { HAS_PROVIDER, providerVariables } from '../../support/aws/provider.js';
import { TENANT } from '../../support/clouds/azure/world.js';
import { type Json, startFront } from '../../support/clouds/front.js';
import { PROJECT, REGION } from '../../support/clouds/google/world.js';
import { reachedHere } from '../../support/clouds/here.js';
import { HAS_CLOUD_PROVIDERS, offerCloudProviders } from '../../support/clouds/providers.js';
import { CLOUDS } from '../../support/clouds/stacks.js';
import { spec, THREE } from '../../support/cluster/spec/example.js';
import { PlannedStack, type StackProps } from '../../support/labs/planned-stack.js';

const NAME = 'acme-prod';
const ABOUT = {
  azure: {
    key: 'azurerm_key_vault.quorate_seal',
    storage: ['azurerm_storage_account.quorate_snapshots', 'azurerm_storage_container.quorate_snapshots'],
    sameKey: Seal.azureKeyVault({ tenantId: TENANT, vaultName: NAME, keyName: 'seal' }),
  },
  google: {
    key: 'google_kms_crypto_key.quorate_seal',
    storage: ['google_storage_bucket.quorate_snapshots'],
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
      const group = name === 'azure' ? ['azurerm_resource_group.quorate_cluster'] : [];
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

/** The resources that protect the storage, and how earlier releases declared them. */
const STORAGE = {
  azure: {
    parts: [
      'azurerm_role_assignment.quorate_snapshots',
      'azurerm_storage_management_policy.quorate_snapshots',
      'quorate_storage_lock.snapshots',
    ],
    location: { service: 'azure', endpoint: 'https://acmeprod.blob.core.windows.net', bucket: 'snapshots' },
    before({ resource }: Json) {
      const actions = {
        base_blob: { delete_after_days_since_modification_greater_than: 28 },
        version: { delete_after_days_since_creation: 42 },
      };
      const rule = { name: 'expire', enabled: true, filters: { blob_types: ['blockBlob'] }, actions };
      resource.azurerm_storage_management_policy.quorate_snapshots.rule = rule;
    },
  },
  google: {
    parts: ['write', 'read', 'expire'].map((id) => `google_storage_bucket_iam_member.quorate_${id}`),
    location: { service: 'google', endpoint: 'https://storage.googleapis.com', bucket: `${NAME}-snapshots` },
    before({ resource }: Json) {
      const { retention_policy: _, ...bucket } = resource.google_storage_bucket.quorate_snapshots;
      const lifecycle_rule = { action: { type: 'Delete' }, condition: { age: 28 } };
      resource.google_storage_bucket.quorate_snapshots = { ...bucket, force_destroy: true, lifecycle_rule };
    },
  },
} as const;

for (const { name, play, location } of CLOUDS) {
  describe.runIf(HAS_CLOUD_PROVIDERS)(
    `the storage of an earlier release on ${name}, without deletion protection`,
    () => {
      const { parts, before, location: at } = STORAGE[name];
      const targets = parts.map((address) => `-target=${address}`);
      const cloud = play();
      const world: Json = cloud.world;
      const front = reachedHere(cloud);
      let stack: PlannedStack;
      const declare = (edit?: (configuration: Json) => void) => {
        const platform = Platform[name]({ ...location, operators: ['10.1.0.0/24'], uniqueName: NAME } as never);
        return stack.declare({ platform, snapshots: Snapshots.every('1h'), deletionProtection: false }, edit);
      };
      const nodeToken = async (): Promise<string> =>
        name === 'azure'
          ? world.issue(world.all('roleAssignments')[0].properties.principalId, 'https://storage.azure.com')
          : world.issue(`${NAME}-agent@${PROJECT}.iam.gserviceaccount.com`);
      const node = openBucket({ ...at, credentials_file: null }, 1, nodeToken);
      const objects = (): Json[] => [...(world.blobs ?? world.stored).values()].flat();
      const outcome = (attempt: Promise<unknown>) =>
        attempt.then(
          () => 'done',
          (error) => node.refusalOf(error) ?? error,
        );

      beforeAll(async () => {
        stack = new PlannedStack();
        Object.assign(stack.variables, front().variables, offerCloudProviders(stack.project));
        await declare(before);
        await stack.succeeds('apply', '-auto-approve', ...targets.slice(0, 2), '-target=quorate_operator.operator');
      });
      afterAll(() => stack?.remove());

      test('is changed in place, the review finds no loss in that, and a second plan is empty', async () => {
        await declare();
        const deleted = (await stack.changes(...targets)).filter(({ change }) => change.actions.includes('delete'));
        expect(deleted.map(({ address }) => address)).toEqual([]);
        const { findings } = reviewPlan(toPlan(JSON.parse(await stack.succeeds('show', '-json', 'plan'))));
        expect(findings.filter(({ code }) => /DESTROYED|PROTECTION-OFF/.test(code))).toEqual([]);
        await stack.succeeds('apply', 'plan');
        await stack.succeeds('plan', '-detailed-exitcode', ...targets);
      });

      test('lets a node delete expired copies, and destroy neither another copy nor the audit log', async () => {
        // This test has no private endpoint, and writes to one name without a pause.
        if (name === 'azure') world.all('storageAccounts')[0].properties.publicNetworkAccess = 'Enabled';
        else world.writeMs = 0;
        const ages = { 'copies/new': 0, 'copies/retained': 27, 'copies/expired': 29, 'audit/old': 300 };
        for (const [key, days] of Object.entries(ages)) {
          await node.put(key, Buffer.from('genuine'), { absent: true });
          const created = Date.now() - days * 86_400_000;
          Object.assign(objects().at(-1), { created, timeCreated: new Date(created).toISOString() });
        }
        expect(await outcome(node.delete('copies/expired'))).toBe('done');
        expect(await outcome(node.delete('copies/new'))).toBe('denied');
        for (const key of ['copies/new', 'copies/retained', 'audit/old']) {
          expect(await outcome(node.put(key, Buffer.from('forged')))).toMatch(/^(denied|condition)$/);
          expect(await outcome(node.deleteVersions(key, () => true))).toBe('denied');
          expect(await text((await withOriginals(node).get(key)).body)).toBe('genuine');
        }
        expect(await withOriginals(node).list('copies/r')).toEqual(['copies/retained']);
      });

      test('is not destroyed while it has objects, and neither is its key', async () => {
        const kept = objects().length;
        const { exitCode, text: output } = await stack.terraform('destroy', '-auto-approve');
        expect(exitCode, output).toBe(1);
        expect(output).toMatch(/ContainerProtectedFromDeletion|without `force_destroy`/);
        expect([objects().length, cloud.left().join()]).toEqual([kept, expect.stringMatching(/[/-]snapshots/)]);
        expect(await stack.succeeds('state', 'list')).toContain(ABOUT[name].key);
      });
    },
  );
}

describe.runIf(HAS_PROVIDER)('keys and buckets on AWS that an earlier release deployed, under plain Terraform', () => {
  const kept = [
    'aws_kms_key.quorate_seal',
    'aws_kms_key.quorate_stores',
    'aws_s3_bucket.quorate_snapshots',
    'aws_s3_bucket.quorate_audit',
  ];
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

  test('a destroy reaches the keys only after the buckets, which fail while they have objects', async () => {
    await declare({ snapshots: Snapshots.every('1h'), deletionProtection: false }, { auditDays: 30 });
    const graph = await stack.succeeds('graph', '-type=plan');
    const needs = (from: string, to: string) => graph.includes(`${from} (expand)" -> "[root] ${to} (expand)"`);
    for (const bucket of ['aws_s3_bucket.quorate_snapshots', 'aws_s3_bucket.quorate_audit'])
      expect([needs(bucket, 'aws_kms_key.quorate_seal'), needs(bucket, 'aws_kms_key.quorate_stores')], bucket).toEqual([
        true,
        true,
      ]);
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
