// A trial on one host, whose loss takes the cluster. Deploy on that host: the network `default` is not reached from
// outside. Its pool `default` has Debian's cloud image.
import { Fn, type TerraformStack } from 'cdktf';
import { Entry, Platform } from 'quorate';
import { Data, Provider, Resource } from './blocks.js';

const IMAGE = '/var/lib/libvirt/images/debian-13-genericcloud-amd64.qcow2';
const GIB = 1024 ** 3;

/** Virtual machines of libvirt. */
export function libvirt(stack: TerraformStack) {
  new Provider(stack, 'dmacvicar/libvirt', '~> 0.9.7', { uri: 'qemu:///system' });
  return Platform.machines({
    zones: ['host'],
    machine: (scope, { name, userData }) => {
      const disk = new Resource(scope, 'libvirt_volume', 'disk', {
        name: `${name}.qcow2`,
        pool: 'default',
        capacity: 20 * GIB,
        target: { format: { type: 'qcow2' } },
        backing_store: { path: IMAGE, format: { type: 'qcow2' } },
      });
      const iso = new Resource(scope, 'libvirt_cloudinit_disk', 'iso', {
        name,
        user_data: userData,
        meta_data: Fn.jsonencode({ 'instance-id': name, 'local-hostname': name }),
      });
      const seed = new Resource(scope, 'libvirt_volume', 'seed', {
        name: `${name}.iso`,
        pool: 'default',
        create: { content: { url: iso.getStringAttribute('path') } },
      });
      const attached = (volume: Resource, dev: string, type: string) => ({
        // By path: for a volume of a pool, AppArmor would deny access to its backing image.
        source: { file: { file: volume.getStringAttribute('path') } },
        target: { dev, bus: 'virtio' },
        driver: { type },
      });
      const vm = new Resource(scope, 'libvirt_domain', 'vm', {
        name,
        type: 'kvm',
        vcpu: 2,
        memory: 4096,
        memory_unit: 'MiB',
        running: true,
        autostart: true,
        os: { type: 'hvm', type_arch: 'x86_64', type_machine: 'q35' },
        features: { acpi: true },
        devices: {
          // No CD drive for the user data: the image's kernel has no driver for its controller.
          disks: [attached(disk, 'vda', 'qcow2'), attached(seed, 'vdb', 'raw')],
          serials: [{ target: { port: 0 } }],
          interfaces: [
            {
              model: { type: 'virtio' },
              source: { network: { network: 'default' } },
              wait_for_ip: { source: 'lease' },
            },
          ],
        },
      });
      // The attribute `id` is another number after every start.
      const id = vm.getStringAttribute('uuid');
      const leases = new Data(scope, 'libvirt_domain_interface_addresses', 'leases', { domain: id, source: 'lease' });
      // A machine that is off has no lease, and its plan must not fail.
      const address = Fn.lookupNested(leases.interpolationForAttribute('interfaces'), [0, 'addrs', 0, 'addr']);
      return { resource: vm, id, address: Fn.try([address, '']) };
    },
    // Take this address out of the network's DHCP range.
    entry: Entry.virtualIp('192.168.122.254'),
    stateCommand: `LC_ALL=C virsh --connect qemu:///system domstate "$QUORATE_MACHINE_ID" | sed '/^$/d; s/^shut off$/stopped/'`,
  });
}
