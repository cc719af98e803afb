// Needs OS_CLOUD or the other variables of OpenStack, the command `openstack`, and a computer that reaches the network.
import type { TerraformStack } from 'cdktf';
import { Entry, Platform } from 'quorate';
import { Provider, Resource } from './blocks.js';

/** Servers of OpenStack in three availability zones. */
export function openstack(stack: TerraformStack) {
  new Provider(stack, 'terraform-provider-openstack/openstack', '~> 3.4');
  const group = new Resource(stack, 'openstack_networking_secgroup_v2', 'group', { name: 'vault' });
  // The machines' own packet filter narrows this to members, operators and clients.
  for (const [id, [from, to]] of Object.entries({ ssh: [22, 22], cluster: [8200, 8206] })) {
    new Resource(stack, 'openstack_networking_secgroup_rule_v2', id, {
      security_group_id: group.getStringAttribute('id'),
      direction: 'ingress',
      ethertype: 'IPv4',
      protocol: 'tcp',
      port_range_min: from,
      port_range_max: to,
      remote_ip_prefix: '10.0.0.0/8',
    });
  }
  return Platform.machines({
    zones: ['az1', 'az2', 'az3'],
    machine: (scope, { name, zone, userData }) => {
      const vm = new Resource(scope, 'openstack_compute_instance_v2', 'vm', {
        name,
        availability_zone: zone,
        image_name: 'debian-13',
        flavor_name: 'm1.medium',
        security_groups: [group.getStringAttribute('name')],
        network: { name: 'private' },
        user_data: userData,
      });
      return { resource: vm, address: vm.getStringAttribute('access_ip_v4') };
    },
    // A port drops packets for a virtual IP address that it was not told of.
    entry: Entry.at('vault.example.com'),
    stateCommand: `openstack server show "$QUORATE_MACHINE_ID" -f value -c status | sed 's/^ACTIVE$/running/; s/^SHUTOFF$/stopped/'`,
    consoleCommand: 'openstack console log show "$QUORATE_MACHINE_ID"',
  });
}
