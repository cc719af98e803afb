import { join } from 'node:path';
import { VirtualMachine } from '../qemu/virtual-machine.js';
import { type Guest, type GuestRequest, writeSeed } from './guest.js';
import { BRIDGE, macOf } from './network.js';
import { stockDisk } from './systems.js';

/** A stock system with a kernel of its own, or an uploaded disk. It finds its user data on a drive with the label `cidata`. */
export async function qemuGuest(request: GuestRequest): Promise<Guest> {
  const { home, address, network } = request;
  const isOwn = request.image.endsWith('.qcow2');
  const tap = `tap${address.split('.')[3]}`;
  const seed = join(home, 'seed');
  await writeSeed(seed, request);
  const machine = new VirtualMachine({
    dir: home,
    image: isOwn ? { file: request.image, format: 'qcow2' } : await stockDisk(request.image),
    gibibytes: 10,
    network,
    system: { manufacturer: 'QEMU' },
    link: { tap, mac: macOf(address) },
    seed,
  });
  await network.ip(`tuntap add ${tap} mode tap`, `link set dev ${tap} master ${BRIDGE} up`);
  return {
    powerOn: () => machine.powerOn(),
    cutPower: () => machine.cutPower(),
    isRunning: async () => machine.isRunning,
    console: () => machine.console(),
    async run(script) {
      const [, output = '', code] =
        /^(.*)exit (\d+)$/s.exec(await machine.run(`(${script}\n) </dev/null; echo "exit $?"`)) ?? [];
      if (code !== '0') throw new Error(`exit code ${code} of ${script}: ${output}`);
      return output.trim();
    },
    release: () => network.ip(`link del ${tap}`),
  };
}
