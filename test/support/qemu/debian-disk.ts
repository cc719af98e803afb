import { existsSync } from 'node:fs';
import { copyFile, mkdir, readdir, rename, rm, symlink, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { execa } from 'execa';
import { draftOf, removeAbandonedDrafts } from '../../../src/image/process/drafts.js';
import { cacheDirectory } from '../../../src/lib/cache-directory.js';
import { digestOf } from '../../../src/schema/index.js';

/** What Debian's image for one cloud has beyond those for all clouds. */
export interface Flavour {
  readonly packages: readonly string[];
  /** Contents by path, relative to the root. */
  readonly files: Readonly<Record<string, string>>;
  /** A relative of Debian. @default Debian 12 */
  readonly relative?: { readonly suite: string; readonly mirror: string; readonly kernel: string };
}

/** Paths of what a virtual machine boots from. QEMU loads the kernel: there is no boot loader. */
export interface BootDisk {
  readonly kernel: string;
  readonly initrd: string;
  readonly file: string;
  readonly format: 'raw' | 'qcow2';
}

const PARTITION = '5d0c7a52-3b1e-4f0a-9c66-0d1e2f3a4b5c';
export const ROOT = `PARTUUID=${PARTITION}`;
const MIB = 1024 * 1024;

/** Debian 12 as the project debian-cloud-images makes it, without GRUB, manuals, editors and other tools for people. */
const CLOUD = {
  suite: 'bookworm',
  mebibytes: 8 * 1024,
  packages: [
    ...['linux-image-cloud-amd64', 'cloud-initramfs-growroot', 'zstd', 'init', 'libpam-systemd', 'apparmor'],
    ...['systemd-resolved', 'systemd-timesyncd', 'libnss-myhostname', 'netplan.io', 'netbase', 'iptables'],
    ...['openssh-server', 'sudo', 'polkitd', 'unattended-upgrades', 'ca-certificates', 'curl', 'uuid-runtime'],
  ],
  files: {
    'etc/fstab': `${ROOT} / ext4 rw,discard,errors=remount-ro,x-systemd.growfs 0 1\n`,
    'etc/default/locale': 'LANG=C.UTF-8\n',
    'etc/hostname': '',
    'etc/machine-id': '',
  },
  hooks: ['chroot "$1" systemctl enable systemd-networkd systemd-resolved', 'rm "$1"/etc/ssh/ssh_host_*'],
};

const ONLY_IN_DEBIAN = [
  'linux-image-cloud-amd64',
  'libnss-myhostname',
  'cloud-initramfs-growroot',
  'unattended-upgrades',
];

/**
 * The stock disk of a cloud. It is made from the system's packages once, as root, and kept in the user's cache.
 *
 * @param keys creates the options with which mmdebstrap trusts the mirror, in the draft that it is given
 */
export async function debianDisk(flavour: Flavour, keys?: (draft: string) => Promise<string[]>): Promise<BootDisk> {
  const disks = join(cacheDirectory(), 'test-disks');
  const dir = join(disks, digestOf({ CLOUD, flavour }).slice(-16));
  if (existsSync(dir)) return diskIn(dir);
  process.stdout.write("Making a disk of Debian's cloud image (some minutes, once)\n");
  await mkdir(disks, { recursive: true });
  await removeAbandonedDrafts(disks);
  const draft = await draftOf(dir);
  const root = join(draft, 'root');
  await mkdir(root, { recursive: true });
  await install(root, flavour, (await keys?.(await draftOf(dir))) ?? []);
  await pack(root, diskIn(draft));
  await rm(root, { recursive: true });
  await rename(draft, dir).catch((error: unknown) => {
    // Another test may have made it meanwhile.
    if (!existsSync(dir)) throw error;
  });
  return diskIn(dir);
}

function diskIn(dir: string): BootDisk {
  return { kernel: join(dir, 'kernel'), initrd: join(dir, 'initrd'), file: join(dir, 'disk'), format: 'raw' };
}

async function install(root: string, flavour: Flavour, keys: readonly string[]): Promise<void> {
  const { relative } = flavour;
  const packages = relative
    ? [relative.kernel, ...CLOUD.packages.filter((name) => !ONLY_IN_DEBIAN.includes(name))]
    : CLOUD.packages;
  // With mounts of its own, so that a killed run leaves no /dev or /proc mounted in its draft.
  await execa('unshare', [
    ...['--mount', 'mmdebstrap', '--variant=minbase', ...keys],
    `--include=${[...packages, ...flavour.packages].join(',')}`,
    ...CLOUD.hooks.map((hook) => `--customize-hook=${hook}`),
    ...(relative ? [relative.suite, root, relative.mirror] : [CLOUD.suite, root]),
  ]);
  for (const [path, content] of Object.entries({ ...CLOUD.files, ...flavour.files })) {
    await mkdir(dirname(join(root, path)), { recursive: true });
    await writeFile(join(root, path), content);
  }
  await rm(join(root, 'etc/resolv.conf'), { force: true });
  await symlink('/run/systemd/resolve/resolv.conf', join(root, 'etc/resolv.conf'));
}

async function pack(root: string, { kernel, initrd, file }: BootDisk): Promise<void> {
  for (const name of await readdir(join(root, 'boot'))) {
    if (name.startsWith('vmlinuz-')) await copyFile(join(root, 'boot', name), kernel);
    if (name.startsWith('initrd.img-')) await copyFile(join(root, 'boot', name), initrd);
  }
  await writeFile(file, '');
  await truncate(file, CLOUD.mebibytes * MIB);
  // The partition table takes the first and the last mebibyte.
  const size = CLOUD.mebibytes - 2;
  await execa('sfdisk', [file], { input: `label: gpt\nstart=1MiB, size=${size}MiB, uuid=${PARTITION}\n` });
  await execa('mkfs.ext4', ['-q', '-F', '-E', `offset=${MIB},nodiscard`, '-d', root, file, `${size}M`]);
}
