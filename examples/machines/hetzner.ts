// Needs HCLOUD_TOKEN, the command `hcloud`, and an existing private network that you can reach: deploy from a server
// in it, or through a VPN. The stack adds a subnet to it.
import { Fn, type TerraformStack } from 'cdktf';
import { Entry, Platform } from 'quorate';
import { Data, Provider, Resource } from './blocks.js';

const NETWORK = 'vault';
/** Within the network's range, and not in use yet. */
const SUBNET = '10.0.1.0/24';

/** Servers of Hetzner Cloud in three locations. */
export function hetzner(stack: TerraformStack) {
  new Provider(stack, 'hetznercloud/hcloud', '~> 1.68');
  const network = new Data(stack, 'hcloud_network', 'network', { name: NETWORK });
  const subnet = new Resource(stack, 'hcloud_network_subnet', 'subnet', {
    network_id: network.getStringAttribute('id'),
    type: 'cloud',
    network_zone: 'eu-central',
    ip_range: SUBNET,
  });
  return Platform.machines({
    zones: ['fsn1', 'nbg1', 'hel1'],
    machine: (scope, { name, zone, userData }) => {
      const vm = new Resource(scope, 'hcloud_server', 'vm', {
        name,
        location: zone,
        image: 'debian-13',
        server_type: 'cx23',
        user_data: userData,
      });
      // Without `ip`: the old server still has its address when the new one is created.
      const card = new Resource(scope, 'hcloud_server_network', 'card', {
        server_id: Fn.tonumber(vm.getStringAttribute('id')),
        subnet_id: subnet.getStringAttribute('id'),
      });
      return { resource: vm, address: card.getStringAttribute('ip') };
    },
    // Hetzner's networks carry no VRRP.
    entry: Entry.at('vault.example.com'),
    members: [SUBNET],
    stateCommand: `hcloud server describe "$QUORATE_MACHINE_ID" -o 'format={{.Status}}' | sed 's/^off$/stopped/'`,
  });
}
