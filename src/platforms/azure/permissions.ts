import * as z from 'zod';
import { azureSite, type StoreBucket } from '../../schema/index.js';
import { declaredResources } from '../../schema/resources/index.js';
import type { NeededPermissions } from '../platform.js';

const all = (type: string) => ['read', 'write', 'delete'].map((verb) => `Microsoft.${type}/${verb}`);
const action = (path: string) => `Microsoft.${path}/action`;
const read = (type: string) => `Microsoft.${type}/read`;

const JOIN_SUBNET = action('Network/virtualNetworks/subnets/join');
const GROUPS = 'Resources/subscriptions/resourceGroups';
const BLOBS = 'Microsoft.Storage/storageAccounts/blobServices/containers/blobs';

/** By resource type, what Terraform's provider and Quorate do with such an object. No role may list an account's keys. */
const ACTIONS: Readonly<Record<string, readonly string[]>> = {
  azurerm_resource_group: [
    ...all(GROUPS),
    read(`${GROUPS}/resources`),
    read('Resources/subscriptions/operationresults'),
  ],
  azurerm_virtual_network: all('Network/virtualNetworks'),
  azurerm_subnet: all('Network/virtualNetworks/subnets'),
  azurerm_virtual_network_peering: [
    ...all('Network/virtualNetworks/virtualNetworkPeerings'),
    action('Network/virtualNetworks/peer'),
  ],
  azurerm_public_ip: all('Network/publicIPAddresses'),
  azurerm_nat_gateway: all('Network/natGateways'),
  azurerm_nat_gateway_public_ip_association: [action('Network/publicIPAddresses/join')],
  azurerm_subnet_nat_gateway_association: [action('Network/natGateways/join')],
  azurerm_network_security_group: all('Network/networkSecurityGroups'),
  azurerm_network_security_rule: all('Network/networkSecurityGroups/securityRules'),
  azurerm_network_interface: [...all('Network/networkInterfaces'), JOIN_SUBNET],
  azurerm_network_interface_security_group_association: [action('Network/networkSecurityGroups/join')],
  azurerm_network_interface_backend_address_pool_association: [
    action('Network/loadBalancers/backendAddressPools/join'),
  ],
  azurerm_lb: [...all('Network/loadBalancers'), JOIN_SUBNET],
  azurerm_lb_backend_address_pool: all('Network/loadBalancers/backendAddressPools'),
  azurerm_lb_probe: [read('Network/loadBalancers/probes')],
  azurerm_lb_rule: [read('Network/loadBalancers/loadBalancingRules')],
  azurerm_private_endpoint: [
    ...all('Network/privateEndpoints'),
    read('Network/privateEndpoints/privateDnsZoneGroups'),
    JOIN_SUBNET,
  ],
  azurerm_private_dns_zone: [
    ...all('Network/privateDnsZones'),
    ...['privateDnsZones/SOA', 'privateDnsOperationStatuses', 'privateDnsOperationResults'].map((type) =>
      read(`Network/${type}`),
    ),
  ],
  azurerm_private_dns_a_record: all('Network/privateDnsZones/A'),
  azurerm_private_dns_zone_virtual_network_link: [
    ...all('Network/privateDnsZones/virtualNetworkLinks'),
    action('Network/virtualNetworks/join'),
  ],
  azurerm_user_assigned_identity: [
    ...all('ManagedIdentity/userAssignedIdentities'),
    action('ManagedIdentity/userAssignedIdentities/assign'),
  ],
  azurerm_role_assignment: [...all('Authorization/roleAssignments'), read('Authorization/roleDefinitions')],
  azurerm_management_lock: all('Authorization/locks'),
  azurerm_key_vault: [
    ...all('KeyVault/vaults'),
    action('KeyVault/vaults/PrivateEndpointConnectionsApproval'),
    read('KeyVault/checkNameAvailability'),
    read('KeyVault/locations/deletedVaults'),
    read('KeyVault/locations/operationResults'),
  ],
  azurerm_resource_group_template_deployment: [
    ...all('Resources/deployments'),
    ...['validate', 'exportTemplate'].map((verb) => action(`Resources/deployments/${verb}`)),
    read('Resources/deployments/operationstatuses'),
    read('Resources/subscriptions/operationresults'),
    read('KeyVault/vaults/keys'),
    'Microsoft.KeyVault/vaults/keys/write',
  ],
  azurerm_storage_account: [
    ...all('Storage/storageAccounts'),
    ...['blobServices', 'fileServices'].map((service) => read(`Storage/storageAccounts/${service}`)),
    'Microsoft.Storage/storageAccounts/blobServices/write',
    action('Storage/storageAccounts/PrivateEndpointConnectionsApproval'),
    read('Storage/checknameavailability'),
  ],
  azurerm_storage_container: all('Storage/storageAccounts/blobServices/containers'),
  azurerm_storage_management_policy: all('Storage/storageAccounts/managementPolicies'),
  quorate_storage_lock: ['read', 'write', 'lock/action', 'extend/action'].map(
    (verb) => `Microsoft.Storage/storageAccounts/blobServices/containers/immutabilityPolicies/${verb}`,
  ),
  azurerm_linux_virtual_machine: [
    ...all('Compute/virtualMachines'),
    ...all('Compute/disks'),
    ...all('Authorization/locks'),
    read('Compute/virtualMachines/instanceView'),
    action('Compute/virtualMachines/retrieveBootDiagnosticsData'),
    action('Network/networkInterfaces/join'),
    ...['Compute/images', 'Compute/galleries/images/versions', 'Compute/skus', 'Compute/locations/usages'].map(read),
    ...['Compute', 'Network'].map((provider) => read(`${provider}/locations/operations`)),
    read('Network/locations/operationResults'),
    ...['Resources/subscriptions', 'Resources/subscriptions/providers', GROUPS].map(read),
  ],
};

const synthesised = z.object({
  resource: z.looseObject({ quorate_operator: z.object({ operator: z.object({ site: azureSite }) }) }),
});

/** Custom roles, in the format of `az role definition create`. */
export function permissions(stack: string, configuration: unknown, store: StoreBucket | undefined): NeededPermissions {
  const { resource } = synthesised.parse(configuration);
  const { subscription } = resource.quorate_operator.operator.site;
  const types = Object.keys(declaredResources.parse(resource)).filter(
    (type) => type in ACTIONS || !type.startsWith('quorate_'),
  );
  const actions = [...new Set(types.flatMap((type) => ACTIONS[type] ?? []))].sort();
  const role = (who: string, Actions: readonly string[], DataActions: readonly string[]) => ({
    Name: `Quorate ${stack}: ${who}`,
    Description: `What ${who} of the Quorate environment ${stack} needs.`,
    Actions,
    DataActions,
    AssignableScopes: [`/subscriptions/${subscription}`],
  });
  const snapshots = types.includes('azurerm_storage_container') ? [`${BLOBS}/read`, `${BLOBS}/write`] : [];
  const reads = actions.filter((one) => one.endsWith('/read') || one.endsWith('/exportTemplate/action'));
  return {
    permissions: { deployer: [role('a deployer', actions, snapshots)], reviewer: [role('a reviewer', reads, [])] },
    unknown: types.filter((type) => !(type in ACTIONS)),
    notes: [
      'Assign the roles on the subscription. A deployer assigns roles, and so can get any: keep other things out of that subscription, or limit the assignment by a condition to the two roles of the nodes.',
      ...(store?.service
        ? [
            `For the store, a deployer also needs the role Storage Blob Data Owner on ${store.bucket}. Whoever reads that container can operate the cluster.`,
          ]
        : []),
    ],
  };
}
