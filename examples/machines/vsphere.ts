// Needs VSPHERE_SERVER, VSPHERE_USER and VSPHERE_PASSWORD, and a template of Debian's cloud image with open-vm-tools
// and one disk of at most 20 GB. The network has a DHCP server that never changes the address of a machine.
import { Fn, type TerraformStack } from 'cdktf';
import { Entry, Platform } from 'quorate';
import { Data, Provider, Resource } from './blocks.js';

/** Virtual machines in three compute clusters of vSphere. */
export function vsphere(stack: TerraformStack) {
  new Provider(stack, 'vmware/vsphere', '~> 2.16');
  const datacenter = new Data(stack, 'vsphere_datacenter', 'datacenter', { name: 'dc-01' });
  const find = (type: string, name: string) =>
    new Data(stack, type, name, { name, datacenter_id: datacenter.getStringAttribute('id') });
  const network = find('vsphere_network', 'VM Network');
  const template = find('vsphere_virtual_machine', 'debian-13');
  // A datastore for each, or the three would fail together.
  const zones = ['cluster-01', 'cluster-02', 'cluster-03'];
  const pools = new Map(zones.map((zone) => [zone, find('vsphere_compute_cluster', zone)]));
  const datastores = new Map(zones.map((zone) => [zone, find('vsphere_datastore', `${zone}-datastore`)]));
  return Platform.machines({
    zones,
    machine: (scope, { name, zone, userData }) => {
      const vm = new Resource(scope, 'vsphere_virtual_machine', 'vm', {
        name,
        resource_pool_id: pools.get(zone)?.getStringAttribute('resource_pool_id'),
        datastore_id: datastores.get(zone)?.getStringAttribute('id'),
        guest_id: template.getStringAttribute('guest_id'),
        firmware: template.getStringAttribute('firmware'),
        num_cpus: 2,
        memory: 4096,
        network_interface: { network_id: network.getStringAttribute('id') },
        disk: { label: 'disk0', size: 20 },
        clone: { template_uuid: template.getStringAttribute('id') },
        extra_config: {
          'guestinfo.metadata': Fn.base64encode(Fn.jsonencode({ 'instance-id': name, 'local-hostname': name })),
          'guestinfo.metadata.encoding': 'base64',
          'guestinfo.userdata': Fn.base64encode(userData),
          'guestinfo.userdata.encoding': 'base64',
        },
      });
      return { resource: vm, address: vm.getStringAttribute('default_ip_address') };
    },
    entry: Entry.virtualIp('10.0.0.10'),
  });
}
