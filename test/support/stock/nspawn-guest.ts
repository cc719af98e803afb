import { existsSync } from 'node:fs';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { boot, cutPower, isRunning, processesOf } from '../../../src/drivers/nspawn/container.js';
import { namespaceOfMachine, unplug } from '../../../src/drivers/nspawn/fabric.js';
import { mountRoot, unmountRoot } from '../../../src/drivers/nspawn/root.js';
import { until } from '../until.js';
import { type Guest, type GuestRequest, writeSeed } from './guest.js';
import { BRIDGE, macOf } from './network.js';
import { stockRoot } from './systems.js';

/**
 * A server can mount an image, and a container has no udev that would make the devices for that. nspawn shows it this
 * computer's links in /sys, by which cloud-init would configure its own.
 */
const DEVICES = `[Unit]
DefaultDependencies=no
Before=sysinit.target local-fs-pre.target cloud-init-local.service cloud-init-main.service systemd-networkd.service
[Service]
Type=oneshot
ExecStart=sh -ec 'mknod /dev/loop-control c 10 237; for n in $$(seq 0 127); do mknod /dev/loop$$n b 7 $$n; done'
ExecStart=sh -ec 'mount --mkdir -t sysfs -o ro sysfs /run/sys; for d in class devices; do mount --bind /run/sys/$$d /sys/$$d; done'
`;

/** A stock system in systemd-nspawn, in which systemd-nspawn can run again. */
export async function nspawnGuest(request: GuestRequest): Promise<Guest> {
  const { home, address, network } = request;
  const host = address.split('.')[3];
  const [name, link] = [`rig${network.fabric.index}-${host}`, `m${host}`];
  const root = await makeRoot(request).catch(async (error: unknown) => {
    await unmountRoot(home);
    throw error;
  });
  let isPlugged = false;
  // It has no terminal. What cloud-init would write there is in its log.
  const console = async () => {
    const files = ['console.log', 'var/log/cloud-init-output.log'];
    return (await Promise.all(files.map((file) => readFile(join(home, file), 'utf8').catch(() => '')))).join('');
  };
  return {
    async powerOn() {
      const own = namespaceOfMachine(name);
      await execa('ip', ['netns', 'add', own]);
      await network.ip(`link add ${link} type veth peer name eth0 netns ${own}`);
      isPlugged = true;
      // Set afterwards: udev takes an address that a link was made with for a random one, and replaces it.
      await execa('ip', ['-n', own, 'link', 'set', 'dev', 'eth0', 'address', macOf(address)]);
      await network.ip(`link set dev ${link} master ${BRIDGE} up`);
      await boot({ name, home, root, limits: { memory: 4096, cpus: 2 } });
      await until(`${request.name} starts`, async () => (await initOf(name)) ?? { not: await console() });
    },
    async cutPower() {
      await cutPower(name);
      // Addresses and packet filter are in the namespace, and must not outlast the power.
      if (isPlugged) await network.ip(`link del ${link}`);
      isPlugged = false;
      await unplug(name);
    },
    isRunning: () => isRunning(name),
    console,
    async run(script) {
      const init = await initOf(name);
      if (init === undefined) throw new Error(`${request.name} is off`);
      const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' };
      const options = { env, extendEnv: false, all: true, input: '' } as const;
      const entered = execa('nsenter', ['--all', `--target=${init}`, 'sh', '-c', script], options);
      // A shutdown briefly stops all processes of the container. nsenter then stops itself, and nobody continues it.
      // Its child is never reaped, so the container cannot end.
      const continuing = setInterval(() => entered.kill('SIGCONT'), 1_000);
      return (await entered.finally(() => clearInterval(continuing))).all.trim();
    },
    release: () => unmountRoot(home),
  };
}

async function makeRoot(request: GuestRequest): Promise<string> {
  const { home, image } = request;
  const lower = await stockRoot(image);
  const root = await mountRoot({ lower, home });
  // An overlay cannot keep its changes on another overlay: inner machines need a plain file system.
  await execa('cp', ['-a', join(lower, 'var'), home]);
  await execa('mount', ['--bind', join(home, 'var'), join(root, 'var')]);
  if (existsSync(join(root, 'etc/cloud'))) {
    await writeSeed(join(root, 'var/lib/cloud/seed/nocloud'), request);
    await writeFile(join(root, 'etc/cloud/cloud.cfg.d/90_hypervisor.cfg'), 'datasource_list: [NoCloud, None]\n');
  }
  const units = join(root, 'etc/systemd/system');
  await writeFile(join(units, 'devices.service'), DEVICES);
  await mkdir(join(units, 'sysinit.target.wants'), { recursive: true });
  await symlink('../devices.service', join(units, 'sysinit.target.wants/devices.service'));
  return root;
}

/** The machine's first process; those of inner machines are one namespace deeper. */
async function initOf(machine: string): Promise<number | undefined> {
  for (const pid of await processesOf(machine)) {
    const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '');
    if (/^Name:\tsystemd$/m.test(status) && /^NSpid:\t\d+\t1$/m.test(status)) return pid;
  }
  return undefined;
}
