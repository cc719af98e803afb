import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { Writable } from 'node:stream';
import { execa } from 'execa';
import { type BootDisk, ROOT } from './debian-disk.js';
import { TAP } from './network.js';
import programs from './programs.json' with { type: 'json' };

/** A program that a network has started. */
interface Program extends PromiseLike<{ readonly stderr: string }> {
  readonly exitCode: number | null;
  readonly signalCode: string | null;
  readonly stdin: Writable;
  kill(signal: 'SIGKILL'): boolean;
}

/** Whether virtual machines can run here. As root on Debian, `npm run test:long` installs their programs. */
export const HAS_QEMU =
  process.getuid?.() === 0 &&
  existsSync('/dev/net/tun') &&
  Object.keys(programs).every((name) => ['/usr/bin', '/usr/sbin'].some((dir) => existsSync(join(dir, name))));

/** A disk with a boot loader. Its machine has no shell for the test. */
interface OwnLoader {
  readonly file: string;
  readonly format: 'qcow2';
}

interface Hardware {
  /** For the machine's disk, console and sockets. */
  readonly dir: string;
  /** Is never written to: the machine's disk holds the differences. */
  readonly image: BootDisk | OwnLoader;
  readonly gibibytes: number;
  readonly network: { start(command: readonly string[]): Program };
  /** On a network with other machines. The machine knows it as `eth0`. */
  readonly link?: { readonly tap: string; readonly mac: string };
  /** Directory with the files of cloud-init's NoCloud, which the machine gets as a drive. */
  readonly seed?: string;
  /** Fields of the SMBIOS table about the system, by which cloud-init knows the cloud. */
  readonly system: Readonly<Record<string, string>>;
}

const KERNEL_OPTIONS = [
  `root=${ROOT} ro console=ttyS0,115200`,
  // A shell for the test, with no change to the disk.
  'systemd.debug_shell=ttyS1',
  // An emulated processor on a busy host misses deadlines that are made for real ones.
  'no_timer_check tsc=reliable systemd.default_timeout_start_sec=900',
  // QEMU would translate every program anew at each random address, and empty its caches at each system call.
  'norandmaps mitigations=off',
  // A quarter of each boot, for no program of a node.
  'systemd.mask=apparmor.service systemd.mask=e2scrub_reap.service',
];

/** A machine in QEMU with one processor. It is emulated in software, because guests hang on some nested KVMs. */
export class VirtualMachine {
  readonly mac: string;
  readonly #file: string;
  #qemu: Program | undefined;

  constructor(private readonly hardware: Hardware) {
    const random = [...randomBytes(5)].map((byte) => byte.toString(16).padStart(2, '0'));
    this.mac = hardware.link?.mac ?? `02:${random.join(':')}`;
    this.#file = join(hardware.dir, 'disk');
  }

  /** For another machine to boot from. */
  get disk(): BootDisk {
    return { ...(this.hardware.image as BootDisk), file: this.#file, format: 'qcow2' };
  }

  async powerOn(): Promise<void> {
    const { dir, image, gibibytes, network, system, link, seed } = this.hardware;
    const file = this.#file;
    const options = [...KERNEL_OPTIONS, ...(link ? ['net.ifnames=0'] : [])].join(' ');
    if (!existsSync(file))
      await execa('qemu-img', ['create', '-f', 'qcow2', '-b', image.file, '-F', image.format, file, `${gibibytes}G`]);
    this.#qemu = network.start([
      ...['qemu-system-x86_64', '-accel', 'tcg', '-cpu', 'Nehalem', '-smp', '1', '-m', '2048'],
      ...['-nodefaults', '-display', 'none', '-monitor', 'stdio', '-device', 'virtio-rng-pci'],
      ...['-smbios', ['type=1', ...Object.entries(system).map((field) => field.join('='))].join(',')],
      ...('kernel' in image
        ? ['-kernel', image.kernel, '-initrd', image.initrd, '-append', options]
        : ['-device', 'VGA']),
      ...[
        '-drive',
        `id=root,if=none,format=qcow2,cache=unsafe,file=${file}`,
        '-device',
        'nvme,drive=root,serial=root,bootindex=1',
      ],
      ...['-netdev', `tap,id=net,ifname=${link?.tap ?? TAP},script=no,downscript=no`],
      ...['-device', `virtio-net-pci,netdev=net,mac=${this.mac},romfile=`],
      ...(seed ? ['-drive', `if=virtio,driver=vvfat,dir=${seed},label=cidata,read-only=on`] : []),
      ...['-serial', `file:${join(dir, 'console')}`, '-serial', `unix:${join(dir, 'shell')},server=on,wait=off`],
    ]);
  }

  get isRunning(): boolean {
    return this.#qemu?.exitCode === null && this.#qemu.signalCode === null;
  }

  /** What the system has not written to its disk is lost. */
  async cutPower(): Promise<void> {
    this.#qemu?.kill('SIGKILL');
    await this.#qemu;
  }

  /** Presses the power button, and waits until the system has shut down. */
  async shutDown(): Promise<void> {
    this.#qemu?.stdin.write('system_powerdown\n');
    await this.#qemu;
  }

  /** What the machine has written to its serial console since it was switched on. @throws Error when QEMU failed */
  async console(): Promise<string> {
    if (this.#qemu?.exitCode) throw new Error((await this.#qemu).stderr);
    return await readFile(join(this.hardware.dir, 'console'), 'utf8').catch(() => '');
  }

  /** Runs a shell script as root in the booted machine, and returns its output on both streams. */
  async run(script: string): Promise<string> {
    const shell = connect(join(this.hardware.dir, 'shell'));
    shell.write(`echo "<<$(echo ${Buffer.from(script).toString('base64')} | base64 -d | sh 2>&1 | base64 -w0)>>"\n`);
    let seen = '';
    for await (const part of shell) {
      seen += part;
      const answer = /<<([A-Za-z0-9+/=]*)>>/.exec(seen)?.[1];
      if (answer !== undefined) return Buffer.from(answer, 'base64').toString().trim();
    }
    throw new Error(`the machine ended before it had run ${script}`);
  }
}
