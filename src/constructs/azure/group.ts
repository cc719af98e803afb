import { Fn, type TerraformResource, TerraformStack } from 'cdktf';
import type { Construct } from 'constructs';
import { LABELS } from '../../platforms/machines/recipe.js';
import { Blocks } from '../cloud/blocks.js';
import { QuorateStorageLock } from '../l1/index.js';
import type { Site } from '../machines/stock.js';
import { pinned } from '../pinned.js';
import type { PlacementRequest } from '../placement.js';
import type { AzurePlatformProps } from './props.js';

/** The resource group of an environment, in which its objects are declared. */
export interface Group {
  readonly blocks: Blocks;
  /** Beginning of the names of its objects. */
  readonly prefix: string;
  /** Arguments of an object that has no location of its own. */
  readonly within: { readonly resource_group_name: string };
  /** Arguments of an object in the region. */
  readonly located: Group['within'] & { readonly location: string; readonly tags: Readonly<Record<string, string>> };
  /** Declares that this container's blobs cannot be replaced, nor it deleted with them. @param days of a lock, or 0 */
  lockStorage(container: string, days: number): TerraformResource;
}

/** Declares the provider, and the group unless it exists. Every object in it is created after `preflight`. */
export function groupOf(
  scope: Construct,
  props: AzurePlatformProps,
  { environment, deletionProtection }: PlacementRequest,
  site: Site,
  preflight: TerraformResource,
): Group {
  const { subscription, region: location, resourceGroup } = props;
  const blocks = new Blocks(scope, {
    name: 'azurerm',
    version: '4.74.0',
    dependsOn: [preflight],
    settings: {
      subscription_id: subscription,
      // The provider would register dozens, which takes a permission on the whole subscription.
      resource_provider_registrations: 'none',
      storage_use_azuread: true,
      features: {
        // Only Resource Manager is asked: the deploying computer need not reach what is private.
        storage: { data_plane_available: false },
        // Resource Manager cannot delete a key. It goes with its vault.
        template_deployment: { delete_nested_items_during_deletion: false },
      },
    },
  });
  const prefix = `quorate-${environment}`;
  const tags = { ...props.tags, [LABELS.environment]: environment };
  const lifecycle = { preventDestroy: deletionProtection };
  const own =
    resourceGroup === undefined &&
    blocks.resource('resource_group', 'cluster', { name: prefix, location, tags }, { lifecycle });
  // A stack that names the group of an earlier deploy still has everything in it, with or without deletion protection.
  if (!own) blocks.placeholder('resource_group', 'cluster', ['name', 'location']);
  const within = { resource_group_name: own ? own.getStringAttribute('name') : (resourceGroup ?? prefix) };
  const lockStorage = (container: string, days: number) => {
    // Earlier releases declared this resource, whose deletion Azure refuses.
    const former = { from: 'azurerm_storage_container_immutability_policy.snapshots', lifecycle: { destroy: false } };
    if (days > 0) TerraformStack.of(scope).addOverride('removed', [former]);
    return pinned(new QuorateStorageLock(scope, 'storage-lock', { environment, site, container, days }), 'snapshots');
  };
  return { blocks, prefix, within, located: { ...within, location, tags }, lockStorage };
}

/**
 * A name that is another one for every replacement; ignore its changes. Terraform creates the replacement of what machines
 * depend on before it destroys the old object.
 */
export function withSuffix(name: string): string {
  return `${name}-${Fn.substr(Fn.uuid(), 0, 8)}`;
}
