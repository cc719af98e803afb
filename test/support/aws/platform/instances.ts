import { appendFile, mkdir, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import {
  DescribeImagesCommand,
  DescribeInstanceAttributeCommand,
  DescribeInstancesCommand,
  type EC2Client,
  type Instance,
} from '@aws-sdk/client-ec2';
import { command } from '../../../../src/drivers/nspawn/command.js';
import { boot, cutPower, isRunning, powerOff } from '../../../../src/drivers/nspawn/container.js';
import { unplug } from '../../../../src/drivers/nspawn/fabric.js';
import { mountRoot, unmountRoot } from '../../../../src/drivers/nspawn/root.js';
import { firstProcessOf } from '../../drivers/nspawn/inside.js';
import { diskOfBuilder, keepDisk, letIn, originOf } from './builder-disks.js';
import { Changes } from './changes.js';
import type { CloudNetwork } from './network.js';

const AUTHORITIES = 'etc/ssl/certs/ca-certificates.crt';

const POWER_OFF_MS = 20_000;

export interface InstancesProps {
  readonly dir: string;
  readonly network: CloudNetwork;
  /** A client of the emulator. */
  readonly client: EC2Client;
  /** Root file systems by image digest, with which AMIs are tagged. Other AMIs are made from a builder's disk. */
  readonly roots: ReadonlyMap<string, string>;
  /** Root file system of Debian's official image (squashfs). */
  readonly debian: string;
  /** Names of AWS services, which machines resolve to the emulated ones. */
  readonly services: readonly string[];
  /** Certificate of the authority behind those services (PEM). */
  readonly authority: string;
}

/** Boots a real machine for every instance that the emulator lists, and removes it when the instance is terminated. */
export class Instances {
  readonly #client: EC2Client;
  readonly #booted = new Set<string>();
  readonly #off = new Set<string>();
  readonly #builders = new Set<string>();
  readonly #failures: unknown[] = [];
  #end = false;
  #loop: Promise<void> | undefined;

  constructor(private readonly props: InstancesProps) {
    this.#client = props.client;
  }

  start(): void {
    this.#loop = this.#run();
  }

  /** Errors that occurred, for example while a machine was booted. */
  get failures(): readonly unknown[] {
    return this.#failures;
  }

  async stop(): Promise<void> {
    this.#end = true;
    await this.#loop;
    for (const id of await readdir(this.#machines).catch(() => [])) await this.#remove(id);
  }

  async #run(): Promise<void> {
    const changes = new Changes(this.props.dir);
    while (!this.#end) {
      await this.#poll().catch((error: unknown) => this.#failures.push(error));
      await changes.next();
    }
  }

  async #poll(): Promise<void> {
    const { Reservations = [] } = await this.#client.send(new DescribeInstancesCommand({}));
    const all = Reservations.flatMap(({ Instances: some = [] }) => some);
    await Promise.all(all.map((instance) => this.#follow(instance)));
    const shown = [...this.#booted].filter((id) => !this.#builders.has(id));
    await Promise.all(shown.map((id) => this.#keepConsole(id)));
  }

  async #follow(instance: Instance): Promise<void> {
    const id = instance.InstanceId ?? '';
    const state = instance.State?.Name;
    if (state === 'running' && !this.#booted.has(id)) {
      this.#booted.add(id);
      await this.#boot(id, instance);
    } else if (state === 'terminated' && (this.#booted.delete(id) || this.#off.delete(id))) {
      await this.#remove(id);
    } else if (state === 'stopped' && this.#booted.delete(id)) {
      this.#off.add(id);
      if (this.#builders.has(id)) await this.#stopBuilder(id);
      else await cutPower(id);
    }
  }

  async #boot(id: string, instance: Instance): Promise<void> {
    const { network, dir } = this.props;
    const home = join(this.#machines, id);
    const address = instance.PrivateIpAddress ?? '';
    await mkdir(home, { recursive: true, mode: 0o700 });
    if (!(await readdir(home)).includes('root')) {
      await network.plug(id, address);
      const { lower, isDebian } = await this.#diskOf(instance);
      const root = await mountRoot({ lower, home });
      const userData = await this.#userData(id);
      if (isDebian) {
        this.#builders.add(id);
        await this.#knowServices(root);
        await letIn(root, join(dir, 'consoles', `${id}.log`), userData);
      } else {
        await this.#settle(root);
        const about = { id, zone: instance.Placement?.AvailabilityZone, profile: 'node', userData };
        await mkdir(join(dir, 'metadata'), { recursive: true });
        await writeFile(join(dir, 'metadata', `${address}.json`), JSON.stringify(about));
      }
    }
    if (!(await isRunning(id))) await boot({ name: id, home, root: join(home, 'root') });
  }

  async #stopBuilder(id: string): Promise<void> {
    await powerOff(id, POWER_OFF_MS);
    await keepDisk(join(this.#machines, id, 'root'), this.props.dir, id);
  }

  /** Leads names of AWS services to the emulated ones, and trusts their authority, which is not a public one. */
  async #knowServices(root: string): Promise<void> {
    const { network, services, authority } = this.props;
    await writeFile(join(root, 'etc/hosts'), `127.0.0.1 localhost\n${network.endpoint} ${services.join(' ')}\n`);
    await appendFile(join(root, AUTHORITIES), authority);
    // OpenSSL finds a certificate in a directory by the hash of its subject.
    const hash = (await command('openssl', ['x509', '-noout', '-subject_hash'], authority)).trim();
    await writeFile(join(root, dirname(AUTHORITIES), `${hash}.0`), authority);
  }

  /** Adapts a machine to the emulator, where the address is set from outside instead of being requested. */
  async #settle(root: string): Promise<void> {
    await this.#knowServices(root);
    for (const kind of ['service', 'socket']) {
      const unit = join(root, `etc/systemd/system/systemd-networkd.${kind}`);
      // An image that was baked for containers has masked it already.
      await rm(unit, { force: true });
      await symlink('/dev/null', unit);
    }
    const dir = join(root, 'etc/systemd/system/quorate-agent.service.d');
    await mkdir(dir, { recursive: true });
    await writeFile(join(dir, 'emulator.conf'), `[Service]\nEnvironment=NODE_EXTRA_CA_CERTS=/${AUTHORITIES}\n`);
  }

  /** Copies a machine's console, which only the container itself sees, to a file that the proxy can read. */
  async #keepConsole(id: string): Promise<void> {
    const pid = await firstProcessOf(id).catch(() => null);
    if (pid === null) return;
    const console = await readFile(`/proc/${pid}/root/dev/console`).catch(() => null);
    if (console === null) return;
    await mkdir(join(this.props.dir, 'consoles'), { recursive: true });
    await writeFile(join(this.props.dir, 'consoles', `${id}.log`), console);
  }

  async #userData(id: string): Promise<string> {
    const asked = new DescribeInstanceAttributeCommand({ InstanceId: id, Attribute: 'userData' });
    const { UserData } = await this.#client.send(asked);
    return Buffer.from(UserData?.Value ?? '', 'base64').toString('utf8');
  }

  async #diskOf({ ImageId = '' }: Instance): Promise<{ lower: string; isDebian: boolean }> {
    const { dir, roots, debian } = this.props;
    const { Images } = await this.#client.send(new DescribeImagesCommand({ ImageIds: [ImageId] }));
    const [image] = Images ?? [];
    if (image?.Name?.startsWith('debian-')) return { lower: debian, isDebian: true };
    const digest = image?.Tags?.find(({ Key }) => Key === 'quorate:image')?.Value ?? '';
    const root = roots.get(digest);
    if (root !== undefined) return { lower: root, isDebian: false };
    const builder = await readFile(originOf(dir, ImageId), 'utf8').catch(() => null);
    if (builder === null) throw new Error(`nothing is known of the image ${ImageId} (${digest})`);
    return { lower: diskOfBuilder(dir, builder), isDebian: false };
  }

  async #remove(id: string): Promise<void> {
    const home = join(this.#machines, id);
    await cutPower(id);
    await unmountRoot(home);
    await unplug(id);
    await rm(home, { recursive: true, force: true, maxRetries: 3 });
  }

  get #machines(): string {
    return join(this.props.dir, 'machines');
  }
}
