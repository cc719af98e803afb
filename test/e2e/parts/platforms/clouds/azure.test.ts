import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { describe, expect, test } from 'vitest';
import { permissions } from '../../../../../src/platforms/azure/permissions.js';
import { storageLock } from '../../../../../src/provider/resources/storage-lock.js';
import { quorateStorageLock } from '../../../../../src/schema/resources/index.js';
import { playAzure } from '../../../../support/clouds/azure/azure.js';
import { REGION, ROOT, SUBSCRIPTION } from '../../../../support/clouds/azure/world.js';
import type { Json } from '../../../../support/clouds/front.js';
import { reachedHere } from '../../../../support/clouds/here.js';
import { HAS_CLOUD_PROVIDERS, offerCloudProviders } from '../../../../support/clouds/providers.js';
import { called } from '../../../../support/provider/resources/harness.js';
import { temporaryFolder } from '../../../../support/state/temporary-folder.js';

const cloud = playAzure();
const { world } = cloud;
const front = reachedHere(cloud);
const site = { type: 'azure', subscription: SUBSCRIPTION, resource_group: 'hub', region: REGION };

/** Gives the deployer the role that `quorate permissions` prints for these resources and a machine. */
function deploys(resource: object): void {
  const always = { quorate_operator: { operator: { site } }, azurerm_linux_virtual_machine: { a: {} } };
  const roles: Json = permissions('prod', { resource: { ...resource, ...always } }, undefined).permissions;
  [world.role] = roles.deployer;
}

describe('the lock on snapshots', () => {
  const account = `${ROOT}/resourceGroups/hub/providers/Microsoft.Storage/storageAccounts/prod`;
  const container = world.add(`${account}/blobServices/default/containers/snapshots`, {}).id;
  const policy = () => world.get(`${container}/immutabilityPolicies/default`).properties;

  test('is locked, extended five times, never lowered, and left alone by a destroy', async () => {
    deploys({ quorate_storage_lock: { snapshots: {} } });
    const resource = called(quorateStorageLock, storageLock, await temporaryFolder());
    const declared = (days: number) => ({ environment: 'prod', site, container, days });
    const deploy = async (prior: Json, days: number): Promise<Json> =>
      await resource.apply(prior, (await resource.plan(prior, declared(days))).planned as Json);

    // The second time is the first deploy after an earlier release has locked the policy.
    await deploy(null, 7);
    let { state } = await deploy(null, 7);
    expect(policy()).toMatchObject({ state: 'Locked', immutabilityPeriodSinceCreationInDays: 7 });
    for (const days of [8, 9, 10, 11, 12]) ({ state } = await deploy(state, days));
    expect(policy()).toMatchObject({ state: 'Locked', immutabilityPeriodSinceCreationInDays: 12 });

    const refused = [{ severity: 'ERROR', summary: expect.stringContaining('QRT-STORAGE-LOCK') }];
    expect((await deploy(state, 13)).diagnostics).toMatchObject(refused);
    expect((await resource.plan(state, declared(11))).diagnostics).toMatchObject(refused);
    expect((await resource.apply(state, null)).diagnostics ?? []).toEqual([]);
    expect(cloud.complaints).toEqual([]);
  });
});

test.runIf(HAS_CLOUD_PROVIDERS)(
  'the printed role may poll the operations that Azure answers with 202',
  { timeout: 600_000 },
  async () => {
    const within = { resource_group_name: '${azurerm_resource_group.it.name}' };
    const resource = {
      azurerm_resource_group: { it: { name: 'polled', location: REGION } },
      azurerm_network_security_group: { it: { ...within, name: 'nodes', location: REGION } },
      azurerm_private_dns_zone: { it: { ...within, name: 'prod.privatelink.vaultcore.azure.net' } },
    };
    deploys(resource);
    const cwd = await temporaryFolder();
    const azurerm = { subscription_id: SUBSCRIPTION, resource_provider_registrations: 'none', features: {} };
    writeFileSync(join(cwd, 'main.tf.json'), JSON.stringify({ provider: { azurerm }, resource }));
    const env = { ...front().variables, ...offerCloudProviders(cwd), CHECKPOINT_DISABLE: '1' };
    const terraform = (...args: string[]) => execa('terraform', args, { cwd, env });
    await terraform('init', `-plugin-dir=${cwd}/terraform/plugins`);
    await terraform('apply', '-auto-approve');
    await terraform('destroy', '-auto-approve');
    expect([cloud.complaints, world.get(`${ROOT}/resourceGroups/polled`)]).toEqual([[], undefined]);
    expect([...world.polled].map((type) => type.split('/').at(-1))).toEqual(
      expect.arrayContaining(['operationresults', 'operations', 'privateDnsOperationStatuses']),
    );
  },
);
