import { existsSync } from 'node:fs';
import { mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { draftOf, removeAbandonedDrafts } from '../../../src/image/process/drafts.js';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';
import { digestOf } from '../../../src/schema/index.js';
import { type BootDisk, debianDisk } from '../qemu/debian-disk.js';

const DEBIAN = ['http://deb.debian.org/debian'];
const UBUNTU = ['http://archive.ubuntu.com/ubuntu'];

/** What mmdebstrap is told beside the packages, by the name that Hetzner gives the image. */
const SYSTEMS = {
  'debian-12': ['bookworm', '-', ...DEBIAN],
  'debian-13': ['trixie', '-', ...DEBIAN],
  'ubuntu-24.04': ['--include=apt,lsb-release', 'noble', '-', ...UBUNTU],
  'ubuntu-26.04': ['--include=apt,lsb-release,sudo-rs,needrestart', 'resolute', '-', ...UBUNTU],
  'google-debian-12': ['bookworm', '-', ...DEBIAN],
} as const;

export type Image = keyof typeof SYSTEMS;
export const IMAGES = Object.keys(SYSTEMS) as Image[];
export const WITH_CLOUD_INIT = IMAGES.filter((image) => image !== 'google-debian-12');

/** What the cloud images of all of them have, without kernel and tools for people. It has no nftables. */
const PACKAGES = [
  ...['cloud-init', 'init', 'dbus', 'libpam-systemd', 'systemd-resolved', 'netplan.io', 'netbase', 'iproute2'],
  ...['openssh-server', 'sudo', 'ca-certificates', 'curl', 'procps', 'udev'],
];
const HOOKS = [
  'echo LANG=C.UTF-8 > "$1"/etc/default/locale',
  'chroot "$1" systemctl enable systemd-networkd systemd-resolved',
  'rm "$1"/etc/ssh/ssh_host_*',
];

/** As Google's own Debian: its guest agent and OS Login in place of cloud-init, and the metadata server for DNS. */
const OF_GOOGLE = {
  PACKAGES: [
    ...PACKAGES.filter((name) => !['cloud-init', 'netplan.io'].includes(name)),
    'google-guest-agent',
    'google-compute-engine-oslogin',
  ],
  HOOKS: [
    ...HOOKS,
    `printf '[Match]\\nName=eth0\\n[Network]\\nDHCP=ipv4\\nDNS=169.254.169.254\\n[DHCPv4]\\nUseDNS=no\\n' > "$1"/etc/systemd/network/google.network`,
    'echo 169.254.169.254 metadata.google.internal >> "$1"/etc/hosts',
  ],
};

const WITH_A_KERNEL = { packages: ['cloud-init', 'cloud-guest-utils', 'dbus'], files: {} };

/** The disk of a virtual machine with cloud-init. */
export function stockDisk(image: string = 'debian-12'): Promise<BootDisk> {
  if (image === 'debian-12') return debianDisk(WITH_A_KERNEL);
  if (image !== 'ubuntu-24.04') throw new Error(`virtual machines have debian-12 or ubuntu-24.04, received ${image}`);
  const packages = [...WITH_A_KERNEL.packages, 'apt', 'lsb-release', 'initramfs-tools', 'procps', 'nftables'];
  const relative = { suite: 'noble', mirror: UBUNTU.join(), kernel: 'linux-image-virtual' };
  return debianDisk({ packages, files: {}, relative }, async (draft) => [`--keyring=${await ubuntuKeyring(draft)}`]);
}

/** The directory with a stock system that was never booted. It is made once, as root, and kept in the user's cache. */
export async function stockRoot(image: Image): Promise<string> {
  const roots = join(cacheDirectory(), 'test-roots');
  const made = image === 'google-debian-12' ? OF_GOOGLE : { PACKAGES, HOOKS };
  const root = join(roots, `${image}-${digestOf({ system: SYSTEMS[image], ...made }).slice(-16)}`);
  if (existsSync(root)) return root;
  process.stdout.write(`Making a stock ${image} (a minute or two, once)\n`);
  await mkdir(roots, { recursive: true });
  await removeAbandonedDrafts(roots);
  const draft = await draftOf(root);
  const keys = image.startsWith('ubuntu') ? [`--keyring=${await ubuntuKeyring(await draftOf(root))}`] : [];
  // With mounts of its own, so that a killed run leaves no /dev or /proc mounted in its draft.
  await execa('unshare', [
    ...['--mount', 'mmdebstrap', '--variant=minbase', '--format=directory', `--include=${made.PACKAGES.join(',')}`],
    ...keys,
    ...made.HOOKS.map((hook) => `--customize-hook=${hook}`),
    ...SYSTEMS[image].map((word) => (word === '-' ? draft : word)),
  ]);
  for (const file of ['etc/hostname', 'etc/machine-id']) await writeFile(join(draft, file), '');
  await rm(join(draft, 'etc/resolv.conf'), { force: true });
  await symlink('/run/systemd/resolve/resolv.conf', join(draft, 'etc/resolv.conf'));
  await rename(draft, root).catch(async (error: unknown) => {
    // Another test may have made it meanwhile.
    if (!existsSync(root)) throw error;
    await rm(draft, { recursive: true });
  });
  return root;
}

/** Ubuntu's keys as Debian 13 packages them: Debian 12 does not. Its draft goes with the next system that is made. */
async function ubuntuKeyring(draft: string): Promise<string> {
  await execa('mmdebstrap', [
    '--variant=extract',
    '--format=directory',
    '--include=ubuntu-keyring',
    'trixie',
    draft,
    ...DEBIAN,
  ]);
  return join(draft, 'usr/share/keyrings/ubuntu-archive-keyring.gpg');
}
