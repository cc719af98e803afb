// Needs PROXMOX_VE_ENDPOINT, PROXMOX_VE_API_TOKEN and PROXMOX_VE_SSH_USERNAME with a key in the SSH agent: snippets are
// uploaded by SSH. On each node the storage `local` allows the content types `snippets` and `import`, and has Debian's
// cloud image. The bridge has a DHCP server that never changes the address of a machine.
import type { TerraformStack } from 'cdktf';
import { Entry, Platform } from 'quorate';
import { Provider, Resource } from './blocks.js';

/** Proxmox learns an address from the guest agent, which Debian's image does not have. */
const GUEST_AGENT = `#!/bin/sh -e
apt-get update
apt-get install --yes qemu-guest-agent
systemctl start qemu-guest-agent
`;

/** Virtual machines on three nodes of Proxmox VE. */
export function proxmox(stack: TerraformStack) {
  new Provider(stack, 'bpg/proxmox', '~> 0.111.0', { ssh: { agent: true } });
  return Platform.machines({
    zones: ['pve1', 'pve2', 'pve3'],
    machine: (scope, { name, zone, userData }) => {
      const snippet = (id: string, data: string) =>
        new Resource(scope, 'proxmox_virtual_environment_file', id, {
          node_name: zone,
          datastore_id: 'local',
          content_type: 'snippets',
          source_raw: { file_name: `${name}-${id}`, data },
        }).getStringAttribute('id');
      const vm = new Resource(scope, 'proxmox_virtual_environment_vm', 'vm', {
        name,
        node_name: zone,
        agent: { enabled: true },
        stop_on_destroy: true,
        cpu: { cores: 2, type: 'host' },
        memory: { dedicated: 4096 },
        disk: {
          datastore_id: 'local-lvm',
          import_from: 'local:import/debian-13-genericcloud-amd64.qcow2',
          interface: 'virtio0',
          size: 20,
        },
        network_device: { bridge: 'vmbr0' },
        serial_device: { device: 'socket' },
        initialization: {
          datastore_id: 'local-lvm',
          // The image's kernel has no driver for the controller of some IDE drives.
          interface: 'scsi1',
          ip_config: { ipv4: { address: 'dhcp' } },
          user_data_file_id: snippet('user-data', userData),
          vendor_data_file_id: snippet('vendor-data', GUEST_AGENT),
        },
      });
      // The first list is that of loopback. A machine that is off has none, and its plan must not fail.
      return { resource: vm, address: `\${try(${vm.fqn}.ipv4_addresses[1][0], "")}` };
    },
    entry: Entry.virtualIp('10.0.0.10'),
  });
}
