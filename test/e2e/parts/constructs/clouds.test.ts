import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { BlockList } from 'node:net';
import { basename, join } from 'node:path';
import { App, TerraformStack } from 'cdktf';
import { execa } from 'execa';
import { describe, expect, onTestFinished, test } from 'vitest';
import { Provider } from '../../../../examples/machines/blocks.js';
import { Custody, Engine, HaCluster, Platform, Seal, Snapshots } from '../../../../src/constructs/index.js';
import { accountOf } from '../../../../src/platforms/index.js';
import { configSchema, declaredResources, quoratePreflight } from '../../../../src/schema/resources/index.js';
import { HUB } from '../../../support/clouds/azure/world.js';
import type { Json } from '../../../support/clouds/front.js';
import { HAS_CLOUD_PROVIDERS, offerCloudProviders, VERSIONS } from '../../../support/clouds/providers.js';
import { CLOUDS } from '../../../support/clouds/stacks.js';
import { assetsWith, replaceAssets } from '../../../support/image/assets.js';
import { temporaryDir } from '../../../support/state/temporary-dir.js';

const dir = replaceAssets();

const COMMON = {
  peers: [],
  cidr: '10.1.4.0/24',
  clients: ['10.2.0.0/16'],
  architecture: 'arm64',
  diskSize: 64,
  snapshotLockDays: 7,
  auditDays: 90,
  uniqueName: 'acme-prod',
  reach: [{ network: '10.3.0.0/24', port: 53 }],
};
const ABOUT = {
  azure: {
    provider: 'azurerm',
    machine: 'azurerm_linux_virtual_machine',
    key: 'azurerm_key_vault',
    kept: ['azurerm_key_vault', 'azurerm_storage_account', 'azurerm_storage_container'],
    ownKey: Seal.azureKeyVault({ tenantId: 't', vaultName: 'v', keyName: 'k' }),
    every: {
      ...{
        ...COMMON,
        subnet: `${HUB}/subnets/vault`,
        resourceGroup: 'vault',
        zones: ['1', '3'],
        tags: { owner: 'us' },
      },
      image: HUB.replace(/Microsoft.*/, 'Microsoft.Compute/images/vault'),
    },
    wrong: [
      [{ subscription: 'Production' }, 'az account show'],
      [{ region: 'West Europe' }, "like 'westeurope'"],
      [{ peers: [HUB.replace('4444-4444', '5555-5555')] }, 'same subscription'],
      [{ peers: [], subnet: 'vault', cidr: '10.1.4.0/24' }, 'az network vnet subnet show'],
    ],
  },
  google: {
    provider: 'google',
    machine: 'google_compute_instance',
    key: 'google_kms_crypto_key',
    kept: ['google_kms_crypto_key', 'google_storage_bucket'],
    ownKey: Seal.gcpCkms({ project: 'p', region: 'r', keyRing: 'r', cryptoKey: 'k' }),
    every: {
      ...{ ...COMMON, labels: { owner: 'us' }, image: 'projects/acme/global/images/vault', zones: ['europe-west1-b'] },
      subnet: {
        id: 'projects/host/regions/europe-west1/subnetworks/vault',
        network: 'projects/host/global/networks/shared',
      },
    },
    wrong: [
      [{ project: '123456789' }, 'not its name or number'],
      [{ region: 'europe-west1-b' }, "like 'europe-west1'"],
      [{ zones: ['b'] }, "like 'europe-west1-b'"],
      [{ peers: ['default'] }, 'projects/PROJECT/global/networks/NAME'],
    ],
  },
} as const;

describe.each(CLOUDS)('Platform.$name', ({ name, location, seal }) => {
  const { provider, machine, key, kept, ownKey, every, wrong } = ABOUT[name];
  const platformWith = (more: object) => Platform[name]({ ...location, operators: ['10.1.0.0/24'], ...more } as never);

  function synth(
    more: object = {},
    cluster: object = {},
    { environment = 'prod', beside = (_: TerraformStack): unknown => null } = {},
  ): Json {
    dir.assets = assetsWith({
      'provider.mjs': 'the provider',
      'engines/lock.json': readFileSync('engines/lock.json', 'utf8'),
    });
    const outdir = join(dir.assets, '..', `${basename(dir.assets)}-out`);
    onTestFinished(() => rmSync(outdir, { recursive: true, force: true }));
    const app = new App({ outdir });
    const stack = new TerraformStack(app, environment);
    beside(stack);
    new HaCluster(stack, 'vault', {
      engine: Engine.vault('1.21.4'),
      custody: Custody.lab(),
      snapshots: Snapshots.every('1h'),
      platform: platformWith(more),
      ...cluster,
    });
    app.synth();
    return JSON.parse(readFileSync(join(outdir, `stacks/${environment}/cdk.tf.json`), 'utf8'));
  }

  test('has a machine a slot that is never changed in place, a key of its own, and storage that the agent thins out', () => {
    const { resource } = synth();
    expect(resource[machine].quorate_c).toMatchObject({
      name: '${quorate_generation.c.name}',
      lifecycle: {
        create_before_destroy: true,
        ignore_changes: 'all',
        replace_triggered_by: ['quorate_generation.c.id'],
      },
    });
    expect(new Set(Object.values<Json>(resource[machine]).map(({ zone }) => zone)).size).toBe(3);
    expect(resource.quorate_cluster.cluster).toMatchObject({
      seal: { type: seal },
      snapshots: { storage: { service: name, thinned_by: 'agent' } },
    });
  });

  test('has no lifecycle rule that expires a current copy, and keeps the audit log for a year', () => {
    const { resource } = synth();
    if (name === 'google') {
      expect(resource.google_storage_bucket.quorate_snapshots).toMatchObject({
        lifecycle_rule: { condition: { age: 365, matches_prefix: ['audit/'] } },
        retention_policy: { retention_period: String(28 * 86_400), is_locked: false },
      });
      return;
    }
    const { rule } = resource.azurerm_storage_management_policy.quorate_snapshots;
    const actionsOn = (blob: string) =>
      rule.flatMap(({ filters, actions }: Json) =>
        filters.prefix_match.some((prefix: string) => `snapshots/${blob}`.startsWith(prefix)) ? [actions] : [],
      );
    for (let byte = 0; byte < 256; byte += 1) {
      const cluster = `${byte.toString(16).padStart(2, '0')}000000-`;
      expect(actionsOn(cluster)).toEqual([{ version: { delete_after_days_since_creation: 42 } }]);
    }
    expect(actionsOn('audit/one')).toEqual([
      {
        base_blob: { delete_after_days_since_modification_greater_than: 365 },
        version: { delete_after_days_since_creation: 365 },
      },
    ]);
  });

  test.runIf(name === 'google')('extends no lock beyond the default retention unless the stack says so', () => {
    const snapshots = Snapshots.every('1h').keep({ weekly: 52 });
    expect(() => synth({ snapshotLockDays: 7 }, { snapshots })).toThrow('set snapshotLockDays to 364');
  });

  test('pins the version of the provider that the tests run', () => {
    expect(synth().terraform.required_providers[provider].version).toBe(VERSIONS[provider]);
  });

  test("has each set-up wait for the role on the platform's own key", () => {
    const steps = (cluster: object) => synth({}, cluster).resource.quorate_stock_machine.a.provision ?? [];
    expect(steps({}).at(-1).script).toMatch(/ await-key '?(https:.*keys|projects.*cryptoKeys)\/seal'?$/);
    expect(steps({ seal: ownKey })).toEqual([]);
  });

  test.runIf(name === 'google')('takes the size of its disks from the preflight, unless the stack sets one', () => {
    const sizes = ({ resource }: Json) => [
      resource[machine].quorate_a.boot_disk.initialize_params.size,
      // As the doctor reads it.
      configSchema(quoratePreflight.attributes).parse(resource.quorate_preflight.preflight).disk,
    ];
    expect(sizes(synth())).toEqual(['${quorate_preflight.preflight.disk_size}', { size: 40, former_default: 128 }]);
    expect(sizes(synth({ diskSize: 64 }))).toEqual([64, { size: 64 }]);
  });

  test.runIf(name === 'azure')('locks snapshots with no resource that would try to delete the lock', () => {
    const { resource, removed } = synth(every);
    expect(resource.quorate_storage_lock.snapshots).toMatchObject({ days: 7 });
    expect(Object.keys(resource).filter((type) => type.includes('immutability'))).toEqual([]);
    expect(removed).toMatchObject([{ from: expect.stringContaining('immutability'), lifecycle: { destroy: false } }]);
  });

  test.runIf(name === 'azure')('lets peered networks resolve the key vault and the storage', () => {
    const links = Object.entries<Json>(synth().resource.azurerm_private_dns_zone_virtual_network_link);
    const toHub = links.filter(([, link]) => link.virtual_network_id === HUB);
    expect(toHub.map(([key]) => key.split('_')[1]).toSorted()).toEqual(['blob', 'vault']);
  });

  test('has nothing public, and creates nothing before the preflight has passed', () => {
    const { resource } = synth();
    expect(JSON.stringify(resource, (_, block) => (block?.deny ? undefined : block))).not.toMatch(
      /public_ip|access_config|0\.0\.0\.0|"public_network_access_enabled":true|allow_stopping/,
    );
    const own = Object.entries<Json>(resource).flatMap(([type, blocks]) =>
      type.startsWith(provider) ? Object.values<Json>(blocks) : [],
    );
    expect(own.filter(({ depends_on }) => !depends_on.includes('quorate_preflight.preflight'))).toEqual([]);
  });

  test('has NAT only for outboundHttps in its own network, which replaces no machine', () => {
    const stacks = [{}, { outboundHttps: true }, { ...every, outboundHttps: true }].map((props) => synth(props));
    const have = (name: string) =>
      stacks.map(({ resource }) => Object.values<Json>(resource).some((all) => `quorate_${name}` in all));
    expect([have('outbound_https'), have('nat')]).toEqual([
      [false, true, true],
      [false, true, false],
    ]);
    expect(stacks[1].locals.quorate_machine_a.resources).toEqual(stacks[0].locals.quorate_machine_a.resources);
  });

  test.runIf(name === 'google')("denies public addresses in an existing subnet, once Google's APIs are allowed", () => {
    const { quorate_no_internet: no_internet, quorate_google_apis: google_apis } = synth({
      ...every,
      cidr: '11.1.4.0/24',
    }).resource.google_compute_firewall;
    expect(no_internet).toMatchObject({ direction: 'EGRESS', deny: [{ protocol: 'all' }] });
    expect(no_internet.depends_on).toContain('google_compute_firewall.quorate_google_apis');
    expect(google_apis.priority).toBeLessThan(no_internet.priority);
    const denied = new BlockList();
    for (const range of no_internet.destination_ranges)
      denied.addSubnet(range.split('/')[0], Number(range.split('/')[1]));
    const outside = ['9.255.255.255', '11.1.3.255', '11.1.5.0', '172.32.0.0', '203.0.113.1'];
    const inside = ['10.0.0.0', '11.1.4.0', '11.1.4.255', '172.31.255.255', '192.168.1.1'];
    expect([...outside, ...inside].filter((address) => denied.check(address))).toEqual(outside);
  });

  test.each([true, false])('protects what opens data with deletionProtection: %s', (deletionProtection) => {
    const { resource } = synth({}, { deletionProtection });
    expect(kept.map((type) => Object.values<Json>(resource[type])[0].lifecycle.prevent_destroy)).toEqual(
      kept.map(() => deletionProtection),
    );
    expect(Object.keys(resource.azurerm_management_lock ?? {})).toHaveLength(
      name === 'azure' && deletionProtection ? 2 : 0,
    );
  });

  test.each(['a', 'google-with-a-very-long-name-12', 'twelve-chars-and-more'])(
    'makes names that the cloud takes for the environment %s',
    (environment) => {
      const { names } = synth({}, {}, { environment }).resource.quorate_preflight.preflight;
      const patterns = {
        azure: [/^(?=.{3,24}$)[a-z](-?[a-z0-9])+$/, /^[a-z0-9]{3,24}$/],
        google: [/keyRings\/[a-z](-?[a-z0-9]){5,21}\//, /^(?!.*goog)[a-z0-9-]{3,63}$/],
      }[name];
      expect([names.key, names.storage]).toEqual(patterns.map((pattern) => expect.stringMatching(pattern)));
    },
  );

  test('makes no key beside one that the stack names, and takes the plugin of its own seal into account', () => {
    expect(declaredResources.parse(synth({}, { seal: ownKey }).resource)[key]).toBeUndefined();
    expect(() => synth({}, { seal: Seal.shamir().after(ownKey) })).toThrow('cannot be moved to another seal');
    expect(() => synth({}, { engine: Engine.openbao('2.7.2') })).toThrow(`the seal ${seal} only as a plugin`);
  });

  test("leaves the version and the settings of the stack's own provider alone", () => {
    const { terraform, provider: blocks } = synth(
      {},
      {},
      { beside: (stack) => new Provider(stack, `hashicorp/${provider}`, '1.2.3') },
    );
    expect(terraform.required_providers[provider].version).toBe('1.2.3');
    expect(blocks[provider].map(({ alias }: Json) => alias)).toEqual([undefined, 'quorate']);
  });

  test.each([
    ...wrong,
    [{ reach: [{ network: '0.0.0.0/0', port: 443 }] }, '/8 at the widest'],
    [{ peers: [] }, 'operators need a route to them'],
    [{ operators: ['0.0.0.0/0'] }, '/8 at the widest'],
    [{ cidr: '10.0.0.0/28' }, '/27 or wider'],
    [{ ...every, cidr: undefined }, 'range of your subnet'],
    [{ uniqueName: 'Acme' }, 'lower-case'],
    [{ diskSize: 8 }, '30 or more'],
    [{ auditDays: 0.5 }, 'whole number of days'],
  ] as [object, string][])('refuses %j', (more, words) => {
    expect(() => platformWith(more)).toThrow(words);
  });

  test('has permissions for every type that it declares, and none with which a reviewer changes anything', async () => {
    for (const configuration of [synth({ outboundHttps: true }), synth(every)]) {
      const { permissions, unknown } = (await accountOf([], { type: name })).permissions(
        'prod',
        configuration,
        undefined,
      );
      expect(unknown).toEqual([]);
      expect(JSON.stringify(permissions['reviewer'])).not.toMatch(/write|delete"|create|update|\.set|blobs|objects/);
      expect(JSON.stringify(permissions)).not.toMatch(/listKeys|unwrap|useToDecrypt|\*/);
    }
  });

  test('asks for no permission on a key or on storage that it only protects', async () => {
    const configuration = synth({}, { seal: ownKey, snapshots: undefined });
    const { permissions } = (await accountOf([], { type: name })).permissions('prod', configuration, undefined);
    expect(JSON.stringify(permissions)).not.toMatch(/KeyVault|storageAccounts|cloudkms|storage\.buckets/);
  });

  test.runIf(HAS_CLOUD_PROVIDERS)('is valid for the real provider with every option', async () => {
    const { terraform, provider: blocks, resource, data, removed } = synth(every, { port: 443 });
    // Only Quorate's own network has NAT. One run of the provider checks both.
    const withNat = synth({ ...every, ...location, subnet: undefined, outboundHttps: true });
    for (const [type, more] of Object.entries<Json>(withNat.resource)) resource[type] = { ...more, ...resource[type] };
    // What Quorate's provider gives is a variable here.
    const own = {
      provider: { [provider]: blocks[provider] },
      data,
      removed,
      resource: Object.fromEntries(Object.entries(resource).filter(([type]) => type.startsWith(provider))),
    };
    const text = JSON.stringify(
      {
        ...own,
        variable: { given: {} },
        terraform: { required_providers: { [provider]: terraform.required_providers[provider] } },
      },
      (member, value) => {
        if (member === 'replace_triggered_by') return undefined;
        return member === 'depends_on' ? value.filter((one: string) => !one.startsWith('quorate_')) : value;
      },
    );
    const cwd = await temporaryDir();
    writeFileSync(join(cwd, 'main.tf.json'), text.replaceAll(/quorate_generation\.\w+\.\w+/g, 'var.given'));
    const options = { cwd, env: { ...offerCloudProviders(cwd), CHECKPOINT_DISABLE: '1' }, reject: false };
    await execa('terraform', ['init', `-plugin-dir=${cwd}/terraform/plugins`], { ...options, reject: true });
    expect(JSON.parse((await execa('terraform', ['validate', '-json'], options)).stdout).diagnostics).toEqual([]);
  });
});
