import { beforeEach, describe, expect, test } from 'vitest';
import { accountOf, type PreflightRequest } from '../../../../../src/platforms/index.js';
import { imageLabel, LABELS } from '../../../../../src/platforms/machines/recipe.js';
import { playAzure } from '../../../../support/clouds/azure/azure.js';
import * as Azure from '../../../../support/clouds/azure/world.js';
import { playGoogle } from '../../../../support/clouds/google/google.js';
import * as Google from '../../../../support/clouds/google/world.js';
import { reachedHere } from '../../../../support/clouds/here.js';

const image = `sha256:${'a'.repeat(64)}`;
const labels = { [LABELS.environment]: 'prod', [LABELS.image]: imageLabel(image) };
const USUAL = { environment: 'prod', image, slots: ['a', 'b', 'c'], architecture: null, disk: null };

const [azure, google] = [playAzure(), playGoogle()];
const GROUP = `${Azure.ROOT}/resourceGroups/hub`;
const KEY = `projects/${Google.PROJECT}/locations/${Google.REGION}/keyRings/prod/cryptoKeys/seal`;

const CLOUDS = [
  {
    cloud: azure,
    off: azure.world.unregistered,
    service: 'Microsoft.KeyVault',
    enabling: 'az provider register',
    request: {
      ...{
        region: Azure.REGION,
        zones: ['1', '2', '3'],
        instance_type: 'Standard_D2s_v5',
        names: { key: 'prod-1', storage: 'prod1' },
      },
      site: { type: 'azure', subscription: Azure.SUBSCRIPTION, resource_group: 'hub', region: Azure.REGION },
    },
    add: (name: string) =>
      azure.world.add(`${GROUP}/providers/Microsoft.Compute/virtualMachines/${name}`, {
        tags: labels,
        properties: { hardwareProfile: { vmSize: 'Standard_D2s_v5' } },
      }),
  },
  {
    cloud: google,
    off: google.world.disabled,
    service: 'iamcredentials.googleapis.com',
    enabling: 'gcloud services enable',
    request: {
      ...{
        region: Google.REGION,
        zones: Google.ZONES,
        instance_type: 'n2-standard-2',
        names: { key: KEY, storage: 'prod1' },
      },
      site: { type: 'google', project: Google.PROJECT, region: Google.REGION, zones: Google.ZONES },
    },
    add: (name: string) => {
      const path = `projects/${Google.PROJECT}/zones/${Google.ZONES[0]}/instances/${name}`;
      google.world.objects.set(path, {
        labels,
        machineType: 'machineTypes/n2-standard-2',
        selfLink: `${Google.LINK}${path}`,
      });
    },
  },
];

describe.each(CLOUDS)('the preflight on $order.site.type', ({ cloud, off, service, enabling, request, add }) => {
  reachedHere(cloud);
  const { world } = cloud;
  const before = new Map(world.objects);
  beforeEach(() => {
    for (const set of [off, world.taken, world.objects]) set.clear();
    for (const [id, object] of before) world.objects.set(id, object);
    Object.assign(world, { quota: 40, role: null });
  });
  async function found(change: object = {}): Promise<string[]> {
    const findings = await (await accountOf([], request.site)).preflight({
      ...USUAL,
      ...request,
      ...change,
    } as unknown as PreflightRequest);
    return findings.map(({ severity, code, message, fix }) => `${severity} ${code}: ${message} | ${fix}`);
  }
  const one = (pattern: string) => [expect.stringMatching(pattern)];

  test('finds nothing in an account that has room', async () => {
    expect([await found(), cloud.complaints]).toEqual([[], []]);
  });

  test('names a service that is not switched on, and the command', async () => {
    off.add(service);
    expect(await found()).toEqual(one(`^error QRT-SERVICE-OFF.*${enabling}.* ${service}$`));
  });

  test('refuses a quota without room for the cluster, and warns of one without room for its upgrade', async () => {
    world.quota = 5;
    expect(await found()).toEqual(one('^error QRT-QUOTA: 5 vCPUs.* need 6 .*at least 12'));
    world.quota = 11;
    expect(await found()).toEqual(one('^warning QRT-QUOTA.*a rollout would need 12'));
  });

  test('asks for room only for machines that are missing', async () => {
    world.quota = 6;
    for (const slot of USUAL.slots) add(slot);
    expect(await found()).toEqual([]);
    expect(await found({ image: `sha256:${'b'.repeat(64)}` })).toEqual(one('^error QRT-QUOTA.*6 do.*at least 12'));
  });

  test.each([{ instance_type: 'huge' }, { zones: ['9'] }, { architecture: 'arm64' }])(
    'refuses machines with %j',
    async (change) => {
      expect(await found(change)).toEqual(one('^error QRT-NO-CAPACITY'));
    },
  );

  test('refuses a name that somebody else has', async () => {
    world.taken.add('prod1');
    expect(await found()).toEqual(one('^error QRT-NAME-TAKEN.*prod1.*uniqueName'));
  });

  test('only warns of what it may not ask', async () => {
    Object.assign(world, { role: { Actions: [], includedPermissions: [] } });
    expect(new Set((await found()).map((text) => text.split(':')[0]))).toEqual(new Set(['warning QRT-PREFLIGHT']));
  });

  test.runIf(cloud === azure)(
    'says that its own deleted vault is recovered, and refuses the name of another',
    async () => {
      const vaultId = `${GROUP}/providers/Microsoft.KeyVault/vaults/prod-1`;
      azure.world.deletedVaults.set('prod-1', { properties: { vaultId } });
      expect(await found()).toEqual(one('^warning QRT-NAME-TAKEN.*recovers it'));
      azure.world.deletedVaults.set('prod-1', { properties: { vaultId: vaultId.replace('hub', 'other') } });
      expect(await found()).toEqual(one('^error QRT-NAME-TAKEN.*deleted key vault .*/other/'));
    },
  );

  test.runIf(cloud === google)("counts SSD and the vCPUs of all regions against a new project's quotas", async () => {
    const five = (size: number) => ({ slots: [...'abcde'], disk: { size } });
    expect(await found(five(40))).toEqual([]);
    expect(await found(five(128))).toEqual(one('^error QRT-QUOTA: 500 GB of SSD.* need 640 .*at least 1280.*diskSize'));
    google.world.limits.CPUS_ALL_REGIONS = 8;
    expect(await found(five(40))).toEqual(one('^error QRT-QUOTA: 8 vCPUs may exist in all regions.*at least 20'));
    google.world.limits.CPUS_ALL_REGIONS = 32;
  });

  test.runIf(cloud === google)('refuses the key ring of a cluster that was destroyed', async () => {
    google.world.objects.set(KEY, { primary: { state: 'ENABLED' } });
    expect(await found()).toEqual([]);
    google.world.objects.set(KEY, { primary: { state: 'DESTROY_SCHEDULED' } });
    expect(await found()).toEqual(one('^error QRT-NAME-TAKEN.*forever.*uniqueName.*restore'));
  });
});
