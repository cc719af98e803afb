import {
  chmod,
  copyFile,
  mkdir,
  open,
  readFile,
  rename,
  rm,
  stat,
  symlink,
  truncate,
  writeFile,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { MACHINE_PROGRAM, QuorateError } from '../../schema/index.js';
import { draftOf, removeAbandonedDrafts } from '../process/drafts.js';
import { debianBase } from './base.js';
import { clean } from './hygiene.js';
import { assertInstalled, program } from './program.js';
import type { ProgramFile } from './provision.js';
import { runSteps } from './steps.js';

/** Arguments of `qemu-img convert` by the ending of the file. Azure only takes a VHD of fixed size, in whole mebibytes. */
const FORMATS = {
  qcow2: ['-O', 'qcow2'],
  raw: ['-O', 'raw'],
  vhd: ['-O', 'vpc', '-o', 'subformat=fixed,force_size=on'],
  // For Google Cloud: an archive with `disk.raw`.
  'tar.gz': null,
} as const;

/** Beside those of every machine. Debian's kernel for clouds could not read cloud-init's drive on IDE or SATA. */
const PACKAGES = [
  ...['linux-image-amd64', 'zstd', 'e2fsprogs', 'grub-pc-bin', 'grub-efi-amd64-signed', 'shim-signed'],
  ...['cloud-init', 'cloud-guest-utils', 'sudo', 'qemu-guest-agent', 'open-vm-tools'],
  ...['netplan.io', 'netbase', 'systemd-resolved', 'systemd-timesyncd', 'keepalived'],
];

const LABEL = 'quorate-root';
const GRUB = `search --no-floppy --label --set=root ${LABEL}
linux /vmlinuz root=LABEL=${LABEL} ro console=tty0 console=ttyS0,115200
initrd /initrd.img
boot
`;

const MIB = 1024 * 1024;
const SECTOR = 512;
/** Where the partitions begin, in mebibytes. The partition table takes the first and the last one of the disk. */
const START = { bios: 1, efi: 2, root: 64 } as const;
/** Room for the system, in mebibytes. cloud-init grows the file system to the server's disk. */
const SYSTEM = 2048;

/** What a disk is made of. */
export interface DiskBake {
  /** Its ending names the format. */
  readonly file: string;
  /** Called once the rest is known to be in order. */
  readonly programs: () => Promise<readonly ProgramFile[]>;
  /** Directory for what is made on the way. */
  readonly cache: string;
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
}

/**
 * Writes a disk that boots by BIOS and by UEFI: today's Debian 12 for amd64 with cloud-init, and with the packages and
 * programs that a setup would bring. It has no key and no identity.
 *
 * @throws QuorateError `QRT-IMAGE-DISK`, `QRT-BAKE-PROGRAM`, both before anything is made
 */
export async function bakeDisk({ file, cache, signal, progress, ...request }: DiskBake): Promise<void> {
  const format = await formatOf(file);
  await assertInstalled(['mmdebstrap', 'sfdisk', 'mkfs.ext4', 'mformat', 'qemu-img']);
  const programs = await request.programs();
  await removeAbandonedDrafts(join(cache, 'disks'));
  const work = await draftOf(join(cache, 'disks', 'disk'));
  const [raw, unfinished] = [join(work, 'disk.raw'), `${file}.unfinished`];
  const sizes = await Promise.all(programs.map(async ({ from }) => (await stat(from)).size / MIB));
  const mebibytes = 1024 * Math.ceil(sizes.reduce((sum, size) => sum + size, SYSTEM) / 1024);
  let root = '';
  const install = async () => {
    ({ root } = await debianBase(work, signal, 'amd64', PACKAGES));
  };
  const convert = async () => {
    const options = FORMATS[format];
    if (options) await program('qemu-img', ['convert', '-f', 'raw', ...options, raw, unfinished], { signal });
    else await program('tar', ['--format=oldgnu', '-Sczf', unfinished, '-C', work, 'disk.raw'], { signal });
    await rename(unfinished, file);
  };
  const steps = [
    { name: 'install Debian, which takes some minutes', run: install },
    { name: 'add engine and agent', run: () => equip(root, programs, signal) },
    { name: 'write the file system', run: () => pack(root, raw, mebibytes, signal) },
    { name: 'write the boot loaders', run: () => makeBootable(root, raw, signal) },
    { name: `write it as ${format}`, run: convert },
  ];
  try {
    await runSteps(steps, signal, progress);
  } finally {
    await Promise.all([work, unfinished].map((path) => rm(path, { recursive: true, force: true })));
  }
}

async function formatOf(file: string): Promise<keyof typeof FORMATS> {
  const refuse = (message: string, fix: string) => new QuorateError('QRT-IMAGE-DISK', message, fix);
  const format = (Object.keys(FORMATS) as (keyof typeof FORMATS)[]).find((suffix) => file.endsWith(`.${suffix}`));
  if (!format)
    throw refuse(`${file} has no known disk format`, 'Specify a file that ends with .qcow2, .raw, .vhd or .tar.gz.');
  if (await stat(file).catch(() => null)) throw refuse(`${file} exists`, 'Specify another file, or delete this one.');
  if (!(await stat(dirname(file)).catch(() => null))?.isDirectory())
    throw refuse(`there is no directory ${dirname(file)}`, 'Create it, or specify a file in another one.');
  if (process.platform === 'linux' && process.arch === 'x64' && process.getuid?.() === 0) return format;
  throw refuse(
    'a disk is baked by root, on Linux for amd64',
    'Run the command there, or let servers boot a stock system.',
  );
}

async function equip(root: string, programs: readonly ProgramFile[], signal: AbortSignal): Promise<void> {
  for (const { file, from, mode } of programs) {
    const path = join(root, MACHINE_PROGRAM, file);
    await mkdir(dirname(path), { recursive: true });
    await copyFile(from, path);
    await chmod(path, mode);
  }
  await program('chmod', ['-R', 'go+rX', join(root, MACHINE_PROGRAM)]);
  await mkdir(join(root, 'boot/grub'), { recursive: true });
  await writeFile(join(root, 'boot/grub/grub.cfg'), GRUB);
  await writeFile(join(root, 'etc/fstab'), `LABEL=${LABEL} / ext4 rw,discard,errors=remount-ro 0 1\n`);
  await writeFile(join(root, 'etc/default/locale'), 'LANG=C.UTF-8\n');
  await program('chroot', [root, 'systemctl', 'enable', 'systemd-networkd', 'systemd-resolved'], { signal });
  await clean(root);
  await symlink('/run/systemd/resolve/resolv.conf', join(root, 'etc/resolv.conf'));
}

/** Every program works on the file, so nothing is mounted. */
async function pack(root: string, raw: string, mebibytes: number, signal: AbortSignal): Promise<void> {
  const size = mebibytes - START.root - 1;
  await writeFile(raw, '');
  await truncate(raw, mebibytes * MIB);
  const input = `label: gpt
start=${START.bios}MiB, size=${START.efi - START.bios}MiB, type=21686148-6449-6E6F-744E-656564454649
start=${START.efi}MiB, size=${START.root - START.efi}MiB, type=uefi
start=${START.root}MiB, size=${size}MiB, type=linux
`;
  await program('sfdisk', ['--quiet', raw], { signal, input });
  const location = ['-E', `offset=${START.root * MIB},nodiscard`, raw, `${size}M`];
  await program('mkfs.ext4', ['-q', '-F', '-L', LABEL, '-d', root, ...location], { signal });
}

async function makeBootable(root: string, raw: string, signal: AbortSignal): Promise<void> {
  const fat = ['-i', `${raw}@@${START.efi * MIB}`];
  const sectors = ((START.root - START.efi) * MIB) / SECTOR;
  await program('mformat', [...fat, '-F', '-c', '1', '-T', String(sectors), '-h', '64', '-s', '32', '::'], { signal });
  await program('mmd', [...fat, '::EFI', '::EFI/BOOT', '::EFI/debian'], { signal });
  // Signed by Debian, as its kernel is, for Secure Boot.
  for (const [from, to] of [
    ['usr/lib/shim/shimx64.efi.signed', 'BOOT/BOOTX64.EFI'],
    ['usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed', 'BOOT/grubx64.efi'],
    ['boot/grub/grub.cfg', 'debian/grub.cfg'],
  ] as const) {
    await program('mcopy', [...fat, join(root, from), `::EFI/${to}`], { signal });
  }
  const modules = ['biosdisk', 'part_gpt', 'ext2', 'normal', 'search', 'linux', 'boot'];
  const options = ['--format=i386-pc', '--prefix=(,gpt3)/boot/grub', '--output=/core.img'];
  await program('chroot', [root, 'grub-mkimage', ...options, ...modules], { signal });
  await writeBiosLoader(
    raw,
    await readFile(join(root, 'usr/lib/grub/i386-pc/boot.img')),
    await readFile(join(root, 'core.img')),
  );
}

/** What `grub-bios-setup` does, which wants a mounted disk: each stage is told the sector of the next. */
async function writeBiosLoader(raw: string, boot: Buffer, core: Buffer): Promise<void> {
  const first = BigInt((START.bios * MIB) / SECTOR);
  boot.writeBigUInt64LE(first, 0x5c);
  core.writeBigUInt64LE(first + 1n, SECTOR - 12);
  const disk = await open(raw, 'r+');
  try {
    // The partition table follows the first 440 bytes.
    await disk.write(boot, 0, 440, 0);
    await disk.write(core, 0, core.length, START.bios * MIB);
  } finally {
    await disk.close();
  }
}
