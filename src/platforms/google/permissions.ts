import * as z from 'zod';
import type { StoreBucket } from '../../schema/index.js';
import { declaredResources } from '../../schema/resources/index.js';
import type { NeededPermissions } from '../platform.js';

const on = (kind: string, ...verbs: readonly string[]) => verbs.map((verb) => `${kind}.${verb}`);
const own = (kind: string, ...more: readonly string[]) => on(kind, 'create', 'get', 'delete', ...more);
const POLICY = ['getIamPolicy', 'setIamPolicy'];

/** By resource type, what Terraform's provider and Quorate do with such an object. No role may use the seal key. */
const PERMISSIONS: Readonly<Record<string, readonly string[]>> = {
  google_compute_network: own('compute.networks'),
  google_compute_subnetwork: [...own('compute.subnetworks', 'update'), 'compute.networks.updatePolicy'],
  google_compute_network_peering: on('compute.networks', 'get', 'addPeering', 'removePeering'),
  google_compute_firewall: [...own('compute.firewalls', 'update'), 'compute.networks.updatePolicy'],
  google_compute_router: [...own('compute.routers'), 'compute.networks.updatePolicy'],
  google_compute_router_nat: on('compute.routers', 'get', 'update'),
  google_compute_address: [
    ...own('compute.addresses', 'createInternal', 'deleteInternal', 'useInternal', 'setLabels'),
    'compute.subnetworks.use',
  ],
  google_compute_instance_group: [...own('compute.instanceGroups', 'list', 'use'), 'compute.networks.use'],
  google_compute_instance_group_membership: ['compute.instanceGroups.update', 'compute.instances.use'],
  google_compute_region_health_check: own('compute.regionHealthChecks', 'update', 'useReadOnly'),
  google_compute_region_backend_service: own('compute.regionBackendServices', 'update', 'use'),
  google_compute_forwarding_rule: own('compute.forwardingRules', 'update', 'setLabels'),
  google_service_account: own('iam.serviceAccounts', 'update', 'actAs'),
  google_service_account_iam_member: on('iam.serviceAccounts', ...POLICY),
  google_kms_key_ring: on('cloudkms.keyRings', 'create', 'get'),
  google_kms_crypto_key: [
    ...on('cloudkms.cryptoKeys', 'create', 'get', 'update'),
    ...on('cloudkms.cryptoKeyVersions', 'list', 'destroy'),
  ],
  google_kms_crypto_key_iam_member: on('cloudkms.cryptoKeys', ...POLICY),
  google_storage_bucket: [
    ...own('storage.buckets', 'update'),
    ...own('storage.objects', 'list'),
    'storage.anywhereCaches.list',
  ],
  google_storage_bucket_iam_member: on('storage.buckets', ...POLICY),
  google_compute_instance: [
    ...own('compute.instances', 'list', 'getSerialPortOutput', 'setLabels', 'setMetadata', 'setServiceAccount'),
    ...on('compute.disks', 'create', 'get'),
    ...on('compute.images', 'get', 'getFromFamily', 'useReadOnly'),
    ...['projects', 'zones', 'regions', 'machineTypes', 'zoneOperations', 'regionOperations', 'globalOperations'].map(
      (kind) => `compute.${kind}.get`,
    ),
    'compute.subnetworks.use',
    'serviceusage.services.get',
  ],
};

const synthesised = z.object({ resource: declaredResources });

/** Custom roles, in the format of `gcloud iam roles create --file`. */
export function permissions(stack: string, configuration: unknown, store: StoreBucket | undefined): NeededPermissions {
  const types = Object.keys(synthesised.parse(configuration).resource).filter((type) => !type.startsWith('quorate_'));
  const all = [...new Set(types.flatMap((type) => PERMISSIONS[type] ?? []))].sort();
  const role = (who: string, includedPermissions: readonly string[]) => ({
    title: `Quorate ${stack}: ${who}`,
    stage: 'GA',
    includedPermissions,
  });
  const reads = all.filter((one) => /\.(get|list|getIamPolicy)$/.test(one) && !one.startsWith('storage.objects.'));
  return {
    permissions: { deployer: [role('a deployer', all)], reviewer: [role('a reviewer', reads)] },
    unknown: types.filter((type) => !(type in PERMISSIONS)),
    notes: [
      'Grant the roles on the project, and on those of peers or of a shared network. A deployer sets the policies of keys and service accounts: keep other things out of the project.',
      ...(store?.service
        ? [
            `For the store, a deployer also needs the role Storage Object User on ${store.bucket}. Whoever reads that bucket can operate the cluster.`,
          ]
        : []),
    ],
  };
}
