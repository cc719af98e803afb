import { randomInt } from 'node:crypto';
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { type Environment, openEnvironment } from '../../../../../src/environment/index.js';
import { MONOTONIC } from '../../../../../src/lib/index.js';
import { azure } from '../../../../../src/platforms/azure/platform.js';
import { google } from '../../../../../src/platforms/google/platform.js';
import { conditionOf, issue } from '../../../../../src/platforms/machines/lifecycle.js';
import { Generations } from '../../../../../src/platforms/machines/records.js';
import { playAzure } from '../../../../support/clouds/azure/azure.js';
import * as Azure from '../../../../support/clouds/azure/world.js';
import { playGoogle } from '../../../../support/clouds/google/google.js';
import * as Google from '../../../../support/clouds/google/world.js';
import { reachedHere } from '../../../../support/clouds/here.js';
import { platformContract } from '../../../../support/platforms/contract.js';
import { temporaryDir } from '../../../../support/state/temporary-dir.js';
import type { Rig } from '../../../../support/stock/rig.js';

/** These machines are only records: no agent answers, so that the cloud is asked. */
const off = new Set<string>();
const rig = { state: async (name: string) => (off.has(name) ? 'off' : 'running') } as Rig;
const [onAzure, onGoogle] = [playAzure(rig), playGoogle(rig)];
const [zone = ''] = Google.ZONES;

const CLOUDS = [
  {
    cloud: onAzure,
    platform: azure,
    site: { type: 'azure', subscription: Azure.SUBSCRIPTION, resource_group: 'hub', region: Azure.REGION },
    elsewhere: { subscription: Azure.TENANT },
    idOf: (name: string) =>
      `${Azure.ROOT}/resourceGroups/hub/providers/Microsoft.Compute/virtualMachines/${name}`.toLowerCase(),
  },
  {
    cloud: onGoogle,
    platform: google,
    site: { type: 'google', project: Google.PROJECT, region: Google.REGION, zones: Google.ZONES },
    elsewhere: { project: 'another' },
    idOf: (name: string) => `projects/${Google.PROJECT}/zones/${zone}/instances/${name}`,
  },
];

describe.each(CLOUDS)('$place.type', ({ cloud, platform, site, elsewhere, idOf }) => {
  reachedHere(cloud);
  let sleptMs = 0;
  beforeEach(() => {
    const skipped = vi.spyOn(MONOTONIC, 'sleep').mockImplementation(async (ms) => {
      sleptMs += ms;
    });
    return () => skipped.mockRestore();
  });

  async function create(environment: Environment, slot: string): Promise<string> {
    const { id, name } = await issue(environment, {
      environment: 'lab',
      slot,
      zone,
      image: `sha256:${'a'.repeat(64)}`,
      settings: '',
      resources: null,
    });
    const address = `127.${randomInt(200, 250)}.${randomInt(256)}.${randomInt(2, 255)}`;
    await new Generations(environment.store).change(id, {
      server: { id, address, since: new Date().toISOString() },
      host_key: 'ssh-ed25519 A',
      set_up: 'done',
    });
    cloud.world.objects.set(idOf(name), { id: idOf(name), type: 'machine', name, machineType: 'any', properties: {} });
    return id;
  }

  async function withMachine() {
    const environment = openEnvironment(await temporaryDir(), 'lab');
    await environment.moveSite(site);
    return { environment, id: await create(environment, 'a') };
  }

  platformContract(site.type, async () => ({
    ...{ platform, site, create, isStock: true, project: await temporaryDir() },
    stop: async (id) => void off.add(`lab-${id}`),
    lose: async (id) => void cloud.world.objects.delete(idOf(`lab-${id}`)),
  }));

  test('takes no machine for gone because its whole account is not found (law 9)', async () => {
    const { environment, id } = await withMachine();
    await environment.moveSite({ ...site, ...elsewhere });
    expect(await conditionOf(environment, id)).toEqual({ state: 'unknown', failure: expect.stringContaining('404') });
  });

  test('gives no machine a word, because its console shows its host key', async () => {
    const { environment, id } = await withMachine();
    expect((await new Generations(environment.store).get(id))?.word).toBeNull();
  });

  test.runIf(cloud === onAzure)(
    'locks a machine from its enrolment to its release, or says which role it takes',
    async () => {
      const { environment, id } = await withMachine();
      const [client, locks] = [await environment.platformClient(), () => onAzure.world.all('locks', idOf(`lab-${id}`))];
      await client.claim(id);
      expect(locks()).toMatchObject([{ properties: { level: 'CanNotDelete' } }]);
      onAzure.world.role = { Actions: [], DataActions: [] };
      await expect(client.release(id)).rejects.toMatchObject({ code: 'QRT-AZURE-LOCK' });
      expect(await client.machine(id)).not.toBeNull();
      onAzure.world.role = null;
      sleptMs = 0;
      await client.release(id);
      // As long as Terraform's provider waits for a deleted lock to replicate.
      expect(sleptMs).toBeGreaterThanOrEqual(120_000);
      expect([locks(), await client.machine(id)]).toEqual([[], null]);
    },
  );
});
